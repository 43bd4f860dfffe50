namespace Lutra.Extensions.Tests.Soak;

[Collection(nameof(RunsAlone))]
public sealed class SoakTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Callers = 100;

    // Memtables, log segments and merges of three nodes come and go within this.
    private const long SlackMebibytes = 64;

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("lutra-soak-");
    private SoakReplica[] replicas = [];
    private int interrupted;

    public async ValueTask InitializeAsync()
    {
        string[] peers = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{LoopbackPorts.Next()}")];
        replicas = [.. peers.Select((_, index) => new SoakReplica(directory.FullName, peers, index))];
        await Task.WhenAll(replicas.Select(replica => replica.StartAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(replicas.Select(replica => replica.DisposeAsync().AsTask()));
        directory.Delete(recursive: true);
    }

    [Fact]
    [CheckTier]
    public async Task Disk_memory_unshared_leases_and_watches_stay_flat()
    {
        var (rounds, operations) = Tier.Pick((2, 1_000), (20, 250_000));
        var firstSeed = Seeded.Seed(0);
        List<Usage> usage = [];
        for (var round = 1; round <= rounds; round++)
        {
            var seeds = Enumerable.Range(firstSeed + (round * Callers), Callers);
            await Task.WhenAll(seeds.Select(seed => Task.Run(() => CallAsync(seed, operations / Callers))));
            await SettleAsync(round);
            usage.Add(await MeasureAsync());
            output.WriteLine($"{round * operations} operations, {interrupted} interrupted: {usage[^1]}");
            var unsharedLeases = usage[^1].Leases - replicas.Sum(replica => replica.SharedLeases);
            Assert.InRange(unsharedLeases, 1, SoakReplica.CacheKeys + replicas.Length + interrupted);
            Assert.InRange(usage[^1].Watches, replicas.Length, 4 * replicas.Length);
        }

        var (early, late) = (usage[..(rounds / 2)], usage[(rounds / 2)..]);
        Assert.InRange(late.Average(one => one.DiskMebibytes), 1, early.Average(one => one.DiskMebibytes) + SlackMebibytes);
        Assert.InRange(late.Average(one => one.HeapMebibytes), 1, early.Average(one => one.HeapMebibytes) + SlackMebibytes);
        Assert.True(usage[^1].LeaderTerms > usage[^2].LeaderTerms);
        Assert.InRange(interrupted, 0, rounds * Callers);
    }

    private async Task CallAsync(int seed, int count)
    {
        var random = new Random(seed);
        for (var done = 0; done < count; done++)
        {
            try
            {
                await replicas[seed % replicas.Length].RunOneAsync(random);
            }
            catch (LutraException failure) when (failure.Error is LutraError.OutcomeUnknown or LutraError.Unavailable)
            {
                // A busy machine can cause an election.
                Interlocked.Increment(ref interrupted);
            }
        }
    }

    /// <summary>Waits until the settings have arrived, the round is compacted, and the short-lived entries have expired.</summary>
    private async Task SettleAsync(int round)
    {
        var last = await replicas[0].Node.PutAsync("settings/Round", $"{round}");
        await Poll.UntilAsync(() => replicas.All(replica => replica.Settings["Round"] == $"{round}" && replica.Node.CompactRevision >= last.Revision));
        await Poll.UntilAsync(async () => (await replicas[0].Node.RangeAsync(Do.GetPrefix("cache/once/") with { CountOnly = true })).Count == 0);
    }

    private async Task<Usage> MeasureAsync()
    {
        var reports = await Task.WhenAll(replicas.Select(replica => replica.Node.ReportAsync(TimeSpan.FromMinutes(1)).AsTask()));
        var diskBytes = directory.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
        return new Usage(
            diskBytes >> 20, GC.GetTotalMemory(forceFullCollection: true) >> 20, Environment.WorkingSet >> 20, reports[0].State!.Leases,
            reports.Sum(report => report.State!.Watches), (await replicas[0].Node.GetAsync("terms"))?.Version ?? 0);
    }

    private sealed record Usage(long DiskMebibytes, long HeapMebibytes, long ResidentMebibytes, long Leases, int Watches, long LeaderTerms);
}
