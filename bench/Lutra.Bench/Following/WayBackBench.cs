using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;

namespace Lutra.Bench.Following;

/// <summary>Times the steps of "To etcd" in docs/etcd/migration.md for one node, from Lutra's last write to etcd's first.</summary>
internal static class WayBackBench
{
    /// <param name="options"><c>--megabytes</c> (1000).</param>
    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var megabytes = Math.Max(1, options.Number("megabytes", 1000));
        options.RefuseUnknown();
        using var directory = new DataDirectory();
        await using var node = await Stores.Lutra(lutra, $"{directory.Path}/lutra", nodes: 1).StartedAsync();
        await FollowSteps.FillAsync(node, megabytes);

        // etcdctl restores with the code of etcdutl, which Debian does not have.
        var (file, pause) = ($"{directory.Path}/store.db", Stopwatch.StartNew());
        await Programs.RunAsync("etcdctl", $"--endpoints={node.Endpoints}", "snapshot", "save", file);
        var saved = pause.Elapsed;
        await Programs.RunAsync("etcdctl", "snapshot", "restore", file, $"--data-dir={directory.Path}/1");
        var restored = pause.Elapsed;
        await using var etcd = await Stores.Etcd(directory.Path, nodes: 1).StartedAsync();
        var client = FollowSteps.ClientOf(etcd);
        var last = (await client.PutAsync("back", "")).Revision.Value - 1;
        pause.Stop();

        var (ours, theirs) = (await HashAsync(node, last), await HashAsync(etcd, last));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"A snapshot of {new FileInfo(file).Length / 1e9:0.00} GB pauses writes for {pause.Elapsed.TotalSeconds:0.0} s: "
            + $"save {saved.TotalSeconds:0.0} s, restore {(restored - saved).TotalSeconds:0.0} s, "
            + $"start {(pause.Elapsed - restored).TotalSeconds:0.0} s. The hashes at revision {last} are {ours} and {theirs}."));
        return ours == theirs ? 0 : 1;
    }

    private static async Task<long> HashAsync(RealCluster cluster, long revision)
    {
        var json = await Programs.RunAsync(
            "etcdctl", $"--endpoints={cluster.Endpoints}", "--command-timeout=30m", "endpoint", "hashkv", $"--rev={revision}", "-wjson");
        return JsonElement.Parse(json)[0].GetProperty("HashKV").GetProperty("hash").GetInt64();
    }
}
