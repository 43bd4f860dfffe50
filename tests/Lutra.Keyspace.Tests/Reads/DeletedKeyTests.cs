using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Tests;

/// <summary>The cost of a read, in keys visited, does not follow the number of deleted keys in its range.</summary>
public sealed class DeletedKeyTests
{
    private const int Deleted = 3000;
    private const int CostMax = 100;

    private static readonly KeyRange Jobs = KeyRange.Prefix("job/"u8.ToArray());

    private readonly Random random = new(1);

    [Fact]
    public void A_lock_stays_cheap_also_for_a_read_that_began_before_the_latest_releases()
    {
        using var store = Aged();
        var holder = new RangeOperation(Jobs, Limit: 1, Sort: SortTarget.CreateRevision);
        Assert.InRange(CostOfReading(store, holder, expected: null), Deleted, Deleted + CostMax);
        Use(store, Deleted);
        Assert.InRange(CostOfReading(store, holder, expected: null), 0, CostMax);

        var heldAt = store.Put("job/5").Revision;
        Assert.InRange(CostOfReading(store, holder, "job/5"), 0, CostMax);
        store.Delete("job/5");
        Use(store, 10);
        Assert.InRange(CostOfReading(store, holder with { Revision = heldAt }, "job/5"), 0, 3 * CostMax);
        Use(store, Deleted);
        CostOfReading(store, holder with { Revision = heldAt }, "job/5");
    }

    [Fact]
    public void The_head_of_a_queue_stays_cheap()
    {
        using var store = new KeyspaceFixture();
        for (var item = 1000; item < 1000 + Deleted; item++)
        {
            store.Put($"job/{item}");
            Assert.InRange(CostOfReading(store, new RangeOperation(Jobs, Limit: 1), $"job/{item}"), 0, CostMax);
            store.Delete($"job/{item}");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_replay_of_a_range_compare_or_a_range_delete_remembers_the_tombstones(bool deletes)
    {
        using var store = Aged();
        store.Flush();
        var isEmpty = new Compare(Jobs, CompareTarget.CreateRevision, CompareResult.Equal, 0);
        var write = deletes
            ? new TransactionOperation([], [new DeleteOperation(Jobs)], [])
            : new TransactionOperation([isEmpty], [Text.Put("other")], []);
        Assert.True(store.Result<TransactionResult>(write).Succeeded);
        store.Restart();
        Assert.InRange(CostOfReading(store, new RangeOperation(Jobs), expected: null), 0, CostMax);
    }

    [Fact]
    public void A_transaction_reads_a_key_that_it_deletes_afterwards()
    {
        using var store = Aged();
        CostOfReading(store, new RangeOperation(Jobs), expected: null);
        store.Put("job/5");
        var take = new TransactionOperation([], [Text.Put("other"), new RangeOperation(Jobs), Text.Delete("job/5")], []);
        Assert.Equal("job/5", Text.Keys((RangeResult)store.Result<TransactionResult>(take).Results[1]));
    }

    [Fact]
    public void An_installed_state_has_its_keys_where_the_old_one_had_none()
    {
        using var store = Aged();
        CostOfReading(store, new RangeOperation(Jobs), expected: null);
        using var leader = new KeyspaceFixture();
        leader.Follow(store, () => true);
        leader.Put("job/5");
        leader.Flush();
        store.Install(leader);
        CostOfReading(store, new RangeOperation(Jobs), "job/5");
    }

    [Fact]
    public void Ended_leases_and_detached_keys_are_skipped_too()
    {
        using var store = new KeyspaceFixture();
        for (var lease = 1; lease <= Deleted; lease++)
        {
            store.Do(new GrantLeaseCommand(lease, 60));
            store.Put($"job/{lease}", lease: 1);
            store.Delete($"job/{lease}");
            if (lease > 1)
                store.Do(new RevokeLeaseCommand(lease));
        }

        using var view = store.Tables.Pin();
        Assert.Single(LeaseReader.Leases(view, after: 0, countMax: 10));
        Assert.Empty(LeaseReader.KeysOf(view, lease: 1));
        Assert.InRange(CostOf(LeaseCursor.OfLeases(), view, DiscardingSink.Instance), 0, CostMax);
        Assert.InRange(CostOf(LeaseCursor.OfKeys(lease: 1, check: null), view, DiscardingSink.Instance), 0, CostMax);
    }

    [Fact]
    public void Listing_gets_compacted_tombstones_dropped_that_are_too_scattered_to_skip()
    {
        const int items = 1200, live = items / 10;
        using var store = new KeyspaceFixture(new TableOptions(MemtableBytes: 1024 * 1024));
        var queue = KeyRange.Prefix("queue/"u8.ToArray());
        for (var other = 0; other < 400; other++)
            store.Put($"other/{other}", new string('x', 6000));
        for (var item = 0; item < items; item++)
            store.Put($"queue/{item}");
        store.Result<DeleteResult>(new DeleteOperation(queue));
        for (var item = 0; item < items; item += 10)
            store.Put($"queue/{item}x");
        var revision = store.Store.Revision;
        store.Flush();

        // A merge could not drop them yet.
        var tables = store.Tables.Sizes;
        List();
        Assert.Equal(tables, store.Tables.Sizes);

        // They take too little space to cause a merge.
        store.Compact(revision.Value);
        store.Flush();
        Assert.Equal((2 * items) + live, StoredVersions());

        List();
        Assert.Equal(live, StoredVersions());

        int StoredVersions() => store.TableEntries().Count(entry => entry.Key is [TableKeys.User, (byte)'q', ..]);

        void List()
        {
            for (var read = 0; read < 20; read++)
                Assert.Equal(live, store.Range(new RangeOperation(queue)).Count);
            store.Scheduler.RunUntilIdle();
        }
    }

    private static long CostOfReading(KeyspaceFixture store, RangeOperation range, string? expected)
    {
        using var view = store.Store.Pin();
        using var tables = store.Tables.Pin();
        var read = view.Reads.Open(range);
        var keys = read.Collector(long.MaxValue);
        var cost = CostOf(read.Cursor, tables, keys);
        Assert.Equal(expected, keys.Take().Select(found => Text.From(found.Key)).SingleOrDefault());
        return cost;
    }

    private static long CostOf(ResultCursor cursor, TableView view, IKeySink sink)
    {
        var budget = long.MaxValue;
        cursor.Read(view, sink, ref budget, long.MaxValue);
        return long.MaxValue - budget;
    }

    private KeyspaceFixture Aged()
    {
        var store = new KeyspaceFixture();
        Use(store, Deleted);
        return store;
    }

    private void Use(KeyspaceFixture store, int times)
    {
        for (var use = 0; use < times; use++)
        {
            var key = $"job/{random.NextInt64():x}";
            store.Put(key);
            store.Delete(key);
        }
    }
}
