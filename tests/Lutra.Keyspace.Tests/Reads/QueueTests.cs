using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests;

public sealed class QueueTests
{
    [Fact]
    public void The_tombstones_before_the_head_are_skipped_once_and_a_key_among_them_is_still_found()
    {
        using var store = new KeyspaceFixture();
        var head = new RangeOperation(KeyRange.Prefix("q"u8.ToArray()), Limit: 1);
        for (var item = 100; item < 600; item++)
            store.Put($"q{item}");
        var emptyAt = store.Result<DeleteResult>(new DeleteOperation(head.Range)).Revision;
        Assert.InRange(CostOfReading(null), 500, 520);
        Assert.InRange(CostOfReading(null), 0, 20);

        store.Put("q700");
        Assert.InRange(CostOfReading("q700"), 0, 20);
        Assert.Equal(500, store.Range(head with { Revision = new Revision(emptyAt.Value - 1) }).Count);
        store.Put("q590");
        Assert.InRange(CostOfReading("q590"), 0, 40);

        // The change that would tell of this key is compacted and gone.
        store.Put("q200");
        store.Compact(store.Put("other").Revision.Value);
        store.Tables.MergeAll();
        store.Scheduler.RunUntilIdle();
        CostOfReading("q200");

        long CostOfReading(string? expected)
        {
            using var view = store.Store.Pin();
            using var tables = store.Tables.Pin();
            var (read, budget) = (view.Reads.Open(head), long.MaxValue);
            var keys = read.Collector(long.MaxValue, receiver: null);
            read.Cursor.Read(tables, keys, ref budget, long.MaxValue);
            Assert.Equal(expected, keys.Take().Select(found => Text.From(found.Key)).SingleOrDefault());
            return long.MaxValue - budget;
        }
    }

    [Fact]
    public void Listing_a_queue_gets_its_compacted_tombstones_dropped()
    {
        const int items = 1200;
        using var store = new KeyspaceFixture(new TableOptions(MemtableBytes: 1024 * 1024));
        var queue = KeyRange.Prefix("queue/"u8.ToArray());
        for (var other = 0; other < 400; other++)
            store.Put($"other/{other}", new string('x', 6000));
        for (var item = 0; item < items; item++)
            store.Put($"queue/{item}");
        store.Result<DeleteResult>(new DeleteOperation(queue));
        var revision = store.Put("queue/z").Revision;
        store.Flush();

        // A merge could not drop them yet.
        var tables = store.Tables.Sizes;
        List();
        Assert.Equal(tables, store.Tables.Sizes);

        // They take too little space to cause a merge.
        store.Compact(revision.Value);
        store.Flush();
        Assert.Equal((2 * items) + 1, StoredVersions());

        List();
        Assert.Equal(1, StoredVersions());

        int StoredVersions() => store.TableEntries().Count(entry => entry.Key is [TableKeys.User, (byte)'q', ..]);

        void List()
        {
            for (var read = 0; read < 20; read++)
                Assert.Single(store.Range(new RangeOperation(queue)).KeyValues);
            store.Scheduler.RunUntilIdle();
        }
    }
}
