using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests;

public sealed class QueueTests
{
    [Fact]
    public void Reading_the_head_of_a_queue_gets_its_compacted_tombstones_dropped()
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
        ReadHead();
        Assert.Equal(tables, store.Tables.Sizes);

        // They take too little space to cause a merge.
        store.Compact(revision.Value);
        store.Flush();
        Assert.Equal((2 * items) + 1, StoredVersions());

        ReadHead();
        Assert.Equal(1, StoredVersions());

        int StoredVersions() => store.TableEntries().Count(entry => entry.Key is [TableKeys.User, (byte)'q', ..]);

        void ReadHead()
        {
            for (var read = 0; read < 20; read++)
                Assert.Single(store.Range(new RangeOperation(queue, Limit: 1)).KeyValues);
            store.Scheduler.RunUntilIdle();
        }
    }
}
