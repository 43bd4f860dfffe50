using Lutra.Keyspace.Commands;
using Lutra.Node.Model;
using Lutra.Node.Replica.Leases;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Ahead;
using static Lutra.Node.Tests.ColdData.ColdStore;

namespace Lutra.Node.Tests.ColdData;

public sealed class ColdWriteTests
{
    [Theory]
    [InlineData("put", false, 300)]
    [InlineData("put", true, 300)]
    [InlineData("delete", true, 300)]
    [InlineData("compare", false, 300)]
    [InlineData("compare", false, 9000)]
    [InlineData("revoke", true, 300)]
    public void A_backlog_is_read_ahead_with_the_same_result_and_few_more_reads(string kind, bool withLeases, int valueBytes)
    {
        var (fast, slow) = (Applied(isSlow: false), Applied(isSlow: true));

        Assert.Equal((0, ReadAhead.ReadersDefault), (fast.ReadersPeak, slow.ReadersPeak));
        Assert.InRange(slow.SerialReads, 0, fast.SerialReads / 8);
        Assert.InRange(slow.ReadsAhead, 300, fast.SerialReads * 1.3);
        Assert.Equal(fast.Contents(), slow.Contents());

        ColdStore Applied(bool isSlow)
        {
            var store = new ColdStore(isSlow, valueBytes, withLeases: withLeases);
            store.Apply(Scattered(600).Select<int, Command>(key => kind switch
            {
                "put" => new WriteCommand(Put(key)),
                "delete" => new WriteCommand(new DeleteOperation(KeyRange.Single(Key(key)))),
                "compare" => new WriteCommand(new TransactionOperation([HasValue(key)], [Put((key + 1000) % Keys)], [Put(key)])),
                _ => new RevokeLeaseCommand(key + 1),
            }));
            return store;
        }

        static Compare HasValue(int key) => new(KeyRange.Single(Key(key)), CompareTarget.Value, CompareResult.NotEqual);
    }

    [Fact]
    public void The_keys_of_one_transaction_are_read_together()
    {
        var store = new ColdStore(cacheBytes: 4 << 20);
        store.Apply([new WriteCommand(new TransactionOperation([], [.. Scattered(100).Select(Put)], []))]);
        Assert.Equal(ReadAhead.ReadersDefault, store.ReadersPeak);
        Assert.InRange(store.SerialReads, 0, store.ReadsAhead / 8);
    }

    [Fact]
    public void Keys_in_memory_wake_no_reader()
    {
        var store = new ColdStore();
        store.Apply(Scattered(600).Select(key => new WriteCommand(Put(key))));
        store.ResetCounts();
        store.Apply(Scattered(600).Select(key => new WriteCommand(Put(key))));
        Assert.Equal(0, store.ReadersPeak);
    }

    [Fact]
    public void A_cache_without_room_causes_no_useless_reads()
    {
        var store = new ColdStore(cacheBytes: 1);
        store.Apply(Scattered(300).Select(key => new WriteCommand(Put(key))));
        Assert.Equal(0, store.ReadsAhead);
    }

    [Fact]
    public void Damage_is_reported_by_the_write_that_needs_the_block()
    {
        var store = new ColdStore();
        var table = store.Disk.Paths.Single(path => path.EndsWith(".table", StringComparison.Ordinal));
        store.Disk.Corrupt(table, store.Disk.ReadAll(table).AsSpan().IndexOf(Key(1000)), 1);

        store.Apply([new WriteCommand(new TransactionOperation([], [Put(5)], [Put(1000)]))]);
        Assert.NotEqual(0, store.ReadsAhead);
        Assert.Throws<DamagedFileException>(() => store.Apply([new WriteCommand(Put(500)), new WriteCommand(Put(1000))]));
    }

    [Fact]
    public void Expired_leases_are_read_together()
    {
        var (store, isComplete) = (new ColdStore(cacheBytes: 4 << 20, withLeases: true), false);
        var estimator = new ExpiryEstimator(store.Keyspace, store, new NodeClock(TimeProvider.System), 65_536, () => isComplete = true);
        estimator.Begin([.. Scattered(128).Select(key => new ExpiredLease(key + 1, null!))]);
        store.Run();
        Assert.True(isComplete);
        Assert.InRange(store.SerialReads, 0, store.ReadsAhead / 8);
    }
}
