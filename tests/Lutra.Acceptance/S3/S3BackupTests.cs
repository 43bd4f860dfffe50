using System.Text.Json.Nodes;
using Lutra.Acceptance.Processes;
using Lutra.Client;

namespace Lutra.Acceptance.S3;

/// <summary>The real program with a backup in MinIO.</summary>
public sealed class S3BackupTests
{
    private const string Url = "s3://bucket/prefix";

    [LoopbackOnlyFact]
    public async Task A_killed_cluster_is_restored_with_the_writes_during_an_outage_and_a_change_of_leader()
    {
        using var minio = await Minio.StartAsync();
        using var folder = new ProcessFolder();
        var key = Path.Combine(folder.Path, "backup.key");
        await File.WriteAllTextAsync(key, new string('k', 44));
        var variables = minio.With($"LUTRA_BACKUP_KEY_FILE={key}");
        await using var cluster = await RealCluster.StartAsync(3, [.. variables, .. LutraProcess.Program], $"--backup-to={Url}");
        var endpoints = $"--endpoints={cluster.Address(0)}";
        await UntilAsync($"Continuous and encrypted, to {Url}. The newest restorable point is", "status", endpoints);

        var large = new byte[1_000_000];
        for (var number = 0; number < 24; number++)
        {
            new Random(number).NextBytes(large);
            await cluster.Client.PutAsync(new PutOperation(new[] { (byte)('A' + number) }, large));
        }

        using var writing = new CancellationTokenSource();
        var written = WriteAsync(cluster.Client, writing.Token);
        minio.Process.Kill();
        await UntilAsync($"at http://{minio.Endpoint.Authority} failed: Connection refused.", "doctor", endpoints);
        await cluster.Client.MoveLeaderAsync();
        await minio.RunAsync();
        await writing.CancelAsync();
        var count = await written;
        var revision = (await cluster.Client.PutAsync("last", "otter")).Revision.Value;
        await Poll.UntilAsync(async () =>
            (await IntervalsAsync(variables)).Any(interval => (long)interval!["to"]!["revision"]! == revision));
        await Poll.UntilAsync(async () =>
            !(await LutraProcess.LineAsync("doctor", endpoints)).Contains("backup", StringComparison.Ordinal));
        for (var node = 0; node < cluster.Nodes; node++)
            cluster.Process(node).Kill();

        Assert.Single(await IntervalsAsync(variables));
        Assert.Contains("is intact", await LutraProcess.SucceedAsync([.. variables, .. LutraProcess.Program, "backup", "verify", Url]), StringComparison.Ordinal);
        await LutraProcess.SucceedAsync([.. variables, .. LutraProcess.Program, "backup", "restore", Url, "--id=1", $"--dir={folder.Path}/new"]);
        await using var restored = await LutraNode.StartAsync(new LutraNodeOptions { Directory = $"{folder.Path}/new" });
        await restored.WaitUntilReadyAsync();
        Assert.Equal("otter", (await restored.GetAsync("last"))?.Text());
        Assert.Equal(large, (await restored.GetAsync("X"))?.Value.ToArray());
        Assert.Equal(24 + count + 1, (await restored.RangeAsync(new RangeOperation(KeyRange.All, CountOnly: true))).Count);
    }

    [LoopbackOnlyFact]
    public async Task A_node_with_wrong_credentials_serves_clients_and_says_what_to_check()
    {
        using var minio = await Minio.StartAsync();
        await using var cluster = await RealCluster.StartAsync(1);
        cluster.Kill(0);
        cluster.Program = [.. minio.With("AWS_SECRET_ACCESS_KEY=hunter2"), .. LutraProcess.Program];
        cluster.Start(0, $"--backup-to={Url}");
        await cluster.ReadyAsync();
        await cluster.Client.PutAsync("name", "otter");

        await UntilAsync("The signature was rejected. Check AWS_SECRET_ACCESS_KEY.", "doctor", $"--endpoints={cluster.Address(0)}");
        await cluster.UntilOutputAsync("Check AWS_SECRET_ACCESS_KEY");
        Assert.DoesNotContain("hunter2", cluster.Output, StringComparison.Ordinal);
    }

    [LoopbackOnlyFact]
    public async Task A_private_CA_works_and_mistakes_in_the_variables_are_named()
    {
        using var minio = await Minio.StartAsync(hasTls: true);
        var trust = $"AWS_CA_BUNDLE={minio.CaFile}";
        await using var cluster = await RealCluster.StartAsync(1, [.. minio.With(trust), .. LutraProcess.Program], $"--backup-to={Url}");
        await Poll.UntilAsync(async () => (await IntervalsAsync(minio.With(trust))).Count == 1);

        await FailsAsync("set AWS_CA_BUNDLE", Url);
        await FailsAsync("The bucket does not exist", "s3://missing", trust);
        await FailsAsync("Remove the bucket's name", Url, trust, $"AWS_ENDPOINT_URL={minio.Endpoint}bucket");
        await FailsAsync("must be a URL", Url, $"AWS_ENDPOINT_URL_S3=https://user:hunter2@{minio.Endpoint.Authority}");
        await FailsAsync("must be a URL", Url, $"AWS_ENDPOINT_URL={minio.Endpoint.Authority}");

        async Task FailsAsync(string advice, string url, params string[] variables)
        {
            using var list = LutraProcess.Under(minio.With(variables), "backup", "list", url);
            await list.ExitedAsync(TimeSpan.FromMinutes(3));
            Assert.True(list.ExitCode == 1 && list.Output.Contains(advice, StringComparison.Ordinal) && !list.Output.Contains("hunter2", StringComparison.Ordinal), list.Output);
        }
    }

    private static async Task<int> WriteAsync(LutraClient client, CancellationToken stop)
    {
        var count = 0;
        for (; !stop.IsCancellationRequested; await Task.Delay(20, CancellationToken.None))
            await client.PutAsync($"small/{count++}", "value", cancellationToken: CancellationToken.None);
        return count;
    }

    private static async Task<JsonArray> IntervalsAsync(string[] variables)
    {
        using var list = LutraProcess.Under(variables, "backup", "list", Url, "-o", "json");
        await list.ExitedAsync(TimeSpan.FromMinutes(3));
        return list.ExitCode == 0 ? Assert.Single(JsonNode.Parse(list.Output)!["timelines"]!.AsArray())!["intervals"]!.AsArray() : [];
    }

    private static Task UntilAsync(string text, params string[] command) => Poll.UntilAsync(
        async () => string.Join(' ', (await LutraProcess.LineAsync(command)).Split(default(char[]), StringSplitOptions.RemoveEmptyEntries))
            .Contains(text, StringComparison.Ordinal));
}
