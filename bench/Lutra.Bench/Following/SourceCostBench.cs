using System.Diagnostics;
using System.Globalization;
using System.Text;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;
using Lutra.Client;
using Lutra.Client.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Bench.Following;

/// <summary>What the clients of etcd see, with and without a standby, during a large deletion, a return and a defragmentation.</summary>
internal sealed class SourceCostBench(RealCluster etcd, RealCluster? standby, TimeSpan window)
{
    private const int KeysAtOnce = 100;

    private static readonly TimeSpan PutInterval = TimeSpan.FromMilliseconds(10);

    private readonly LutraClient[] members = [.. etcd.All.Select(member => FollowSteps.ClientOf(etcd, member))];
    private readonly LutraClient? copy = standby is null ? null : FollowSteps.ClientOf(standby);

    /// <param name="options">
    /// <c>--keys</c> to delete (200000), <c>--revisions</c> to miss (100000), <c>--members</c> (3) and <c>--seconds</c> for each event (8).
    /// </param>
    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var (keys, revisions) = (options.Number("keys", 200_000), options.Number("revisions", 100_000));
        var (members, seconds) = (Math.Max(1, options.Number("members", 3)), Math.Max(1, options.Number("seconds", 8)));
        options.RefuseUnknown();
        Console.WriteLine("| event | standby | p99 of puts | longest put | etcd's CPU | largest heap | standby current after |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- | --- |");
        foreach (var hasStandby in (bool[])[false, true])
        {
            using var directory = new DataDirectory();
            await using var etcd = await Stores.Etcd(directory.Path, members).StartedAsync();
            await using var standby = hasStandby ? Stores.Lutra(lutra, $"{directory.Path}/standby", 1, $"--follow={etcd.Endpoints}") : null;
            await new SourceCostBench(etcd, standby, TimeSpan.FromSeconds(seconds)).RunAsync(keys, revisions);
        }

        return 0;
    }

    private static PutOperation PutOf(string key, int valueBytes) => new(Encoding.UTF8.GetBytes(key), new byte[valueBytes]);

    private async Task RunAsync(int keys, int revisions)
    {
        var (few, many) = (new ParallelOptions { MaxDegreeOfParallelism = 8 }, new ParallelOptions { MaxDegreeOfParallelism = 200 });
        var puts = Enumerable.Range(0, keys).Select(key => PutOf($"/registry/events/default/web-7d9c6b5f4.{key:x16}", 16));
        await Parallel.ForEachAsync(
            puts.Chunk(KeysAtOnce), few, async (some, stop) => await etcd.Client.TransactAsync(new([], [.. some], []), default, stop));
        await StartStandbyAsync();
        await MeasureAsync("none", () => Task.CompletedTask);
        await MeasureAsync("deletion", async () => await etcd.Client.DeletePrefixAsync("/registry/events/"));
        standby?.KillAll();
        await Parallel.ForAsync(0, revisions, many, async (at, stop) => await etcd.Client.PutAsync(PutOf($"{at}", 256), default, stop));
        await MeasureAsync("return", StartStandbyAsync);
        await MeasureAsync("compaction and defragmentation", async () =>
        {
            await etcd.Client.CompactAsync((await etcd.Client.PutAsync("last", "1")).Revision);
            foreach (var url in etcd.Urls)
            {
                using var channel = new GrpcChannel(url);
                await channel.CallAsync(
                    "etcdserverpb.Maintenance/Defragment", new V3.DefragmentRequest(), V3.DefragmentResponse.Parser, default);
            }
        });
    }

    /// <summary>Returns after the copy, and the comparison that belongs to it.</summary>
    private async Task StartStandbyAsync()
    {
        if (standby is null)
            return;
        standby.StartAll();
        await standby.ReadyAsync();
        if (etcd.Nodes > 1)
            await FollowSteps.UntilReportsAsync(standby, "last_comparison");
    }

    /// <summary>Sends puts to all members in turn, at a fixed rate, so that a stall counts for every put that it delays.</summary>
    private async Task MeasureAsync(string name, Func<Task> cause)
    {
        await Task.WhenAll(members.Select(TimePutAsync));
        var (clock, cpu, heapKib, puts) = (Stopwatch.StartNew(), etcd.CpuTime, 0L, new List<Task<double>>());
        var settled = Task.Run(async () =>
        {
            await cause();
            if (copy is null)
                return "";
            await copy.GetAsync("probe");
            return string.Create(CultureInfo.InvariantCulture, $"{clock.Elapsed.TotalSeconds:0.0} s");
        });
        using var ticks = new PeriodicTimer(PutInterval);
        while ((clock.Elapsed < window || !settled.IsCompleted) && await ticks.WaitForNextTickAsync())
        {
            // Without the pages of the database, which etcd maps.
            heapKib = Math.Max(heapKib, etcd.Process(puts.Count % members.Length).AnonymousBytes / 1024);
            puts.Add(TimePutAsync(members[puts.Count % members.Length]));
        }

        double[] millis = [.. (await Task.WhenAll(puts)).Order()];
        var current = await settled;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {(standby is null ? "no" : "yes")} | {millis[millis.Length * 99 / 100]:0.0} ms | {millis[^1]:0} ms "
            + $"| {(etcd.CpuTime - cpu).TotalSeconds:0.0} s in {clock.Elapsed.TotalSeconds:0} s | {heapKib >> 10} MiB | {current} |"));

        static async Task<double> TimePutAsync(LutraClient member)
        {
            var began = Stopwatch.GetTimestamp();
            try
            {
                await member.PutAsync("probe", "1");
            }
            catch (LutraException slow) when (slow.Error == LutraError.OutcomeUnknown)
            {
                // etcd gives up on a write after seconds, which count.
            }

            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }
    }
}
