using Lutra.Storage.Files;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Blobs;

namespace Lutra.Storage.Tests.Tables;

/// <summary>How blob tables are written, read, damaged and sent.</summary>
public sealed class BlobTests
{
    private static readonly TableOptions Options = TableFixture.WithBlobs with { SmallBlobTablesMax = 100 };

    [Fact]
    public void Merges_neither_read_nor_write_blobs()
    {
        using var fixture = WithFlushes(2);
        var blobs = fixture.BlobPaths;
        var tables = fixture.TablePaths.Except(blobs).ToArray();
        fixture.Disk.Corrupt(blobs[0], 60, 1);
        fixture.Store.MergeAll();
        fixture.Settle();
        Assert.Empty(fixture.TablePaths.Intersect(tables));
        Assert.Equal(blobs, fixture.BlobPaths);
        Assert.Empty(fixture.Damages);
        Assert.Equal(fixture.TablePaths.Sum(path => fixture.Disk.ReadAll(path).Length), fixture.Store.Sizes.TableBytes);
    }

    [Theory]
    [InlineData(BlobReference.KeyBytesMax, 1)]
    [InlineData(BlobReference.KeyBytesMax + 1, 0)]
    public void A_blob_needs_a_short_key(int keyBytes, int blobTables)
    {
        using var fixture = new TableFixture(options: Options);
        fixture.Open();
        fixture.Put(new byte[keyBytes], new byte[20_000]);
        fixture.Publish();
        fixture.FlushAll();
        Assert.Equal((blobTables, 1 + blobTables), (fixture.BlobPaths.Count, fixture.TablePaths.Count));
        fixture.AssertShown(new Random(1));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(270)]
    public void A_scan_that_alternates_between_blob_tables_reads_little_more_than_the_blobs(int tables)
    {
        const int Keys = 100;
        var options = new TableOptions(BlockBytes: 2048) { InlineValueBytesMax = 30, SmallBlobTablesMax = tables };
        using var fixture = new TableFixture(options: options);
        fixture.Open();
        for (var table = 0; table < tables; table++)
        {
            for (byte key = 0; key < Keys; key++)
                fixture.Store.Put([1, key], (ulong)table + 1, [.. Enumerable.Repeat((byte)(key + table), 40)]);
            fixture.Publish();
            fixture.FlushAll();
        }

        using var view = fixture.Store.Pin();
        using var scan = view.OpenScan();
        var (readsBefore, blobs) = (fixture.Disk.Reads, 0);
        for (scan.Seek([], ulong.MaxValue); scan.IsValid; scan.Next(), blobs++)
            Assert.Equal((byte)(scan.Key[1] + scan.Version - 1), scan.Value.Span[^1]);
        Assert.Equal((tables, tables * Keys), (fixture.BlobPaths.Count, blobs));
        Assert.InRange(fixture.Disk.Reads - readsBefore, blobs, blobs * 1.25);
    }

    [Fact]
    public void Keys_are_found_without_their_blobs_and_a_damaged_blob_is_reported_by_readers_and_the_scrubber()
    {
        using var fixture = WithFlushes(1);
        var damaged = Assert.Single(fixture.BlobPaths);
        fixture.Disk.Corrupt(damaged, 60, 1);
        fixture.Restart();
        using var view = fixture.Store.Pin();
        var keys = view.OpenKeys();
        Assert.True(keys.Seek([]));
        Assert.Equal(300, keys.UnreadBytes(ulong.MaxValue));
        Assert.True(view.TryGetVersion([0, 0], ulong.MaxValue, out _));
        Assert.Equal(damaged, Assert.Throws<DamagedFileException>(() => view.TryGet([0, 0], ulong.MaxValue, out _, out _)).Path);
        var inspected = Assert.Single(TableInspection.Run(fixture.Files), table => table.Fault is not null);
        Assert.EndsWith(damaged, inspected.Path, StringComparison.Ordinal);

        fixture.Store.Scrub(1 << 20);
        fixture.Settle();
        var found = Assert.Single(fixture.Damages);
        Assert.Equal(damaged, found.Path);
        Assert.True(TableStore.Owns(found));
    }

    [Fact]
    public void A_reference_that_a_newer_table_hides_still_keeps_its_blob()
    {
        using var fixture = new TableFixture(options: Options);
        fixture.Open();
        for (var flush = 0; flush < 2; flush++)
        {
            fixture.Store.Put("k"u8, version: 1, new byte[300 + flush]);
            fixture.Publish();
            fixture.FlushAll();
        }
        Assert.Equal([1, 0], RunsThatRefer());
        fixture.Store.MergeAll();
        fixture.Settle();
        Assert.Equal([null, 0], RunsThatRefer());
        Assert.Single(fixture.BlobPaths);

        int?[] RunsThatRefer()
        {
            using var view = fixture.Store.Pin();
            return [.. ((byte[])[1, 2]).Select(group => view.FindReference([0, 0, 0, 0, 0, 0, 0, group, (byte)'k'], version: 1))];
        }
    }

    [Fact]
    public void The_space_of_a_blob_counts_for_its_key()
    {
        using var fixture = new TableFixture(options: Options);
        fixture.Open();
        fixture.Put("key"u8.ToArray(), new byte[100_000]);
        fixture.Publish();
        fixture.FlushAll();
        using var view = fixture.Store.Pin();
        var sample = view.Sample([], null, blocksMax: 512, withOlder: true).Entries;
        var bytes = sample.Where(entry => entry.Key.AsSpan().SequenceEqual("key"u8)).Sum(entry => entry.Bytes * entry.Weight);
        Assert.InRange(bytes, 90_000, 110_000);
    }

    [Fact]
    public void Received_blob_tables_get_new_numbers_and_later_flushes_follow_them()
    {
        using var target = Install(received => received);
        Assert.Empty(target.Failures);
        target.GoOnFrom(target.Store.Applied);
        target.Batch(new Random(1), valueBytesMax: 300);
        target.FlushAll();
        target.Restart();
        target.AssertShown(new Random(1));
    }

    [Theory]
    [InlineData(new[] { 0, 1, 3, 2 })]
    [InlineData(new[] { 0, 2, 3, 1 })]
    public void Received_blob_tables_out_of_order_are_refused(int[] order)
    {
        using var target = Install(received => [.. order.Select(place => received[place])]);
        Assert.Contains("out of order", Assert.Single(target.Failures).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_reference_without_its_blob_is_damage_that_a_repair_can_replace()
    {
        using var target = Install(received => received[..^1]);
        using var view = target.Store.Pin();
        Assert.True(TableStore.Owns(Assert.Throws<DamagedFileException>(() => view.TryGet([0, 1], ulong.MaxValue, out _, out _))));
    }

    private static TableFixture Install(Func<string[], string[]> change)
    {
        using var source = WithFlushes(2);
        using var set = source.Store.PinTables();
        var target = WithFlushes(1);
        target.States[set.Applied] = source.Model;
        target.Store.Install(change(CrashTests.Received(target, source.Disk, set)), set.Applied, () => { });
        target.Settle();
        return target;
    }

    private static TableFixture WithFlushes(int count)
    {
        var fixture = new TableFixture(options: Options) { TakesDamage = true };
        fixture.Open();
        for (byte flush = 0; flush < count; flush++)
        {
            for (byte key = 0; key < 5; key++)
                fixture.Put([key, flush], [.. Enumerable.Repeat((byte)(key + (10 * flush)), 300)]);
            fixture.Publish();
            fixture.FlushAll();
        }
        Assert.Equal(count, fixture.BlobPaths.Count);
        return fixture;
    }
}
