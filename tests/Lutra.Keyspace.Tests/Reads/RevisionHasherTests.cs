using Lutra.Keyspace.Layout.Etcd;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Views;
using Lutra.Storage.Bytes;
using Lutra.Storage.Checksums;
using Lutra.Storage.Scheduling;

namespace Lutra.Keyspace.Tests;

public sealed class RevisionHasherTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(100, false)]
    [InlineData(100, true)]
    [InlineData(100_000, false)]
    public void Slices_on_changing_views_give_the_checksum_of_the_sorted_versions(int memoryBytes, bool deletesAll)
    {
        const long floor = 40;
        using var store = new KeyspaceFixture(KeyspaceFixture.Small);
        var random = new Random(Seeded.Seed(memoryBytes));
        for (var write = 0; write < 50; write++)
        {
            store.Result<TransactionResult>(new TransactionOperation(
                [], [Text.Put($"z{random.Next(20)}", new string('x', random.Next(30))), Text.Put($"b{random.Next(20)}")], []));
        }

        if (deletesAll)
            store.Result<DeleteResult>(new DeleteOperation(KeyRange.All));
        store.Compact(floor);
        var upTo = store.Store.Revision.Value;
        var expected = Sorted(store, deletesAll ? floor : upTo, upTo, floor, 3 * memoryBytes);

        using var history = store.Store.Hold();
        var hasher = new RevisionHasher(upTo, floor, memoryBytes, sliceBudget: 7);
        var slices = 0;
        for (var isDone = false; !isDone; slices++)
        {
            store.Compact(store.Put($"b{random.Next(20)}").Revision.Value);
            using var view = history.Pin();
            isDone = hasher.Advance(view) == Work.Finished;
        }

        Assert.Equal(expected, hasher.Hash);
        Assert.True(slices > 20, $"Only {slices} slices.");
    }

    private static uint Sorted(KeyspaceFixture store, long keptAt, long upTo, long floor, int memoryBytes)
    {
        var all = new ByteWriter();
        all.Raw("key"u8);
        using var view = store.Tables.Pin();
        using var order = new RevisionOrder(view, keptAt, floor + 1, upTo, floor, memoryBytes);
        while (order.MoveNext())
        {
            if (!order.IsSorting)
                EtcdRecord.Write(all, all, order.Key, order.Version);
        }

        return Crc32C.Compute(all.Written);
    }
}
