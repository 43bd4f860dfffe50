using Lutra.Keyspace.Model;
using Lutra.Node.Api.Results;
using Lutra.Node.Backup.Format;
using Lutra.Node.Model.Options;
using Lutra.Node.Tests.Backup;
using static Lutra.Node.Tests.ColdData.ColdStore;

namespace Lutra.Node.Tests.ColdData;

public sealed class LongWorkTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-long-work-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public void The_block_cache_reuses_its_memory_during_a_base_copy()
    {
        var backedUp = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        var cache = backedUp.Leader.Loop!.Replica!.Keyspace.Tables.Cache;
        var parts = 0;
        backedUp.Destination.Changing = (name, isDeleted) =>
        {
            if (isDeleted || !name.Contains(BaseCopy.PartsDirectory, StringComparison.Ordinal))
                return;
            parts++;
            for (var block = 0; block < 11 && cache.TryRent((int)cache.CapacityBytes / 10) is { } buffer; block++)
                cache.ReturnLater(buffer);
        };
        backedUp.Count(1, 30);
        Assert.NotEqual(0, parts);
        Assert.Equal(0, cache.Refusals.Value);
    }

    [Fact]
    [CheckTier]
    public async Task Paused_snapshots_hashes_and_samples_do_not_stop_the_block_cache()
    {
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = folder,
            ListenForPeers = false,
            RequestTimeoutMillis = 120_000,
            MemoryLimitBytes = MemoryBudget.LimitBytesMin,
        });
        await node.WaitUntilReadyAsync();
        var value = Incompressible.Bytes(1900);
        foreach (var keys in Enumerable.Range(0, 5 * Keys).Chunk(100))
            await node.TransactAsync(new TransactionOperation([], [.. keys.Select(key => new PutOperation(Key(key), value))], []));
        var tables = node.Host.Keyspace.Tables;
        var applied = tables.Applied.Index;
        tables.RequestFlush();
        await Poll.UntilAsync(() => tables.Durable.Index >= applied);

        await using var snapshot = node.SnapshotAsync().GetAsyncEnumerator();
        await using var etcdSnapshot = node.As(Caller.Inside).EtcdSnapshotAsync().GetAsyncEnumerator();
        Assert.True(await snapshot.MoveNextAsync());
        Assert.True(await etcdSnapshot.MoveNextAsync());

        // A preempted lookup of another thread can cause refusals too, but not in every round.
        await Poll.UntilAsync(() =>
        {
            var refusals = tables.Cache.Refusals.Value;
            var misses = tables.Cache.Misses.Value;
            node.HashOfRevisions(default);
            UsageRequest.SizesOf(node.Host, [KeyRange.All]);
            Assert.InRange(tables.Cache.Misses.Value - misses, 100, long.MaxValue);
            return tables.Cache.Refusals.Value == refusals;
        });
    }
}
