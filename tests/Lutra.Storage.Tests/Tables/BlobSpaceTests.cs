using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Maintenance;

namespace Lutra.Storage.Tests.Tables;

/// <summary>How dead blobs return their space, and how many files blobs take.</summary>
public sealed class BlobSpaceTests
{
    private const int Keys = 800, KeysPerFlush = 20, ValueBytes = 2_000;

    private static readonly TableOptions Options =
        new(MemtableBytes: KeysPerFlush * ValueBytes, TableBytes: KeysPerFlush * ValueBytes) { InlineValueBytesMax = 100 };

    private readonly DropBelowFloorRule rule = new();

    [Theory]
    [InlineData(2)]
    [InlineData(19)]
    public void The_space_returns_although_every_table_has_live_blobs_and_the_disk_has_no_room_for_a_copy(int oneLivesOf)
    {
        using var fixture = Filled(Options);
        Delete(fixture, key => key % oneLivesOf != 0);
        Assert.InRange(fixture.Store.MergeRoomBytes, 1, fixture.Disk.UsedBytes / 5);
        fixture.Disk.Faults.QuotaBytes = fixture.Disk.UsedBytes + fixture.Store.MergeRoomBytes;
        Compact(fixture);
        Assert.InRange(fixture.Disk.UsedBytes, 1, 1.25 * ValueBytes * Keys / oneLivesOf);
        Assert.Empty(fixture.OutOfSpace);
    }

    [Fact]
    public void Dead_blobs_do_not_cause_the_tables_of_others_to_be_rewritten()
    {
        using var fixture = Filled(Options);
        var old = fixture.BlobPaths;
        for (var round = 0; round < 40; round++)
            Write(fixture, Enumerable.Range(Keys, KeysPerFlush), ValueBytes);
        Compact(fixture);
        Assert.Equal(old, fixture.BlobPaths.SkipLast(1));
    }

    [Fact]
    public void Blobs_whose_references_regular_merges_dropped_are_swept_without_a_request()
    {
        rule.Floor = ulong.MaxValue;
        using var fixture = new TableFixture(options: Options with { TablesMax = 1 }, rule: rule);
        fixture.Open();
        for (var round = 0; round < 60; round++)
            Write(fixture, Enumerable.Range(0, KeysPerFlush), ValueBytes);
        Assert.InRange(fixture.BlobPaths.Count, 1, 3);
        fixture.AssertShownAbove(rule.Floor);
    }

    [Fact]
    public void A_few_dead_blobs_stay_until_everything_is_merged()
    {
        using var fixture = Filled(Options);
        var old = fixture.BlobPaths;
        Delete(fixture, key => key % 10 == 0);
        Compact(fixture);
        Assert.Equal(old, fixture.BlobPaths);
        fixture.Store.MergeAll();
        fixture.Settle();
        Assert.Empty(fixture.BlobPaths.Intersect(old));
        Assert.InRange(fixture.Disk.UsedBytes, 0.9 * Keys * ValueBytes, 0.98 * Keys * ValueBytes);
        fixture.AssertShownAbove(rule.Floor);
    }

    [Fact]
    public void A_view_keeps_the_blobs_that_it_reads()
    {
        using var fixture = Filled(Options);
        using (var view = fixture.Store.Pin())
        {
            Delete(fixture, _ => true);
            Compact(fixture);
            fixture.States[view.Applied].AssertShownAbove(floor: 0, view);
        }
        fixture.Settle();
        Assert.Empty(fixture.TablePaths);
    }

    [Fact]
    public void A_sweep_that_found_no_space_for_several_tables_rewrites_single_ones()
    {
        using var fixture = Filled(Options);
        Delete(fixture, key => key % 2 != 0);
        fixture.Disk.Faults.QuotaBytes = fixture.Disk.UsedBytes + (KeysPerFlush * ValueBytes);
        var old = fixture.BlobPaths;
        Compact(fixture);
        Assert.Equal(old, fixture.BlobPaths);
        for (var second = 0; second < 100; second++)
        {
            fixture.Store.RetryWrites();
            fixture.Settle();
        }
        Assert.InRange(fixture.Disk.UsedBytes, 1, 1.25 * ValueBytes * Keys / 2);
        fixture.AssertShownAbove(rule.Floor);
    }

    [Fact]
    [Reaches("storage: small blob tables merged")]
    public void Small_blob_tables_do_not_pile_up_while_flushes_always_have_work()
    {
        using var fixture = new TableFixture(options: TableFixture.WithBlobs with { TableBytes = 100_000, StepBytes = 1_000 });
        var store = fixture.Open();
        var (most, version) = (0, 0ul);
        while (version < 500)
        {
            while (store.HasRoom)
            {
                store.Put(BitConverter.GetBytes(++version), version, new byte[3_000]);
                store.Publish(TableFixture.At(version));
            }
            Assert.True(fixture.Scheduler.RunUntil(() => store.HasRoom, TimeSpan.FromSeconds(10)));
            most = Math.Max(most, store.Sizes.Tables);
        }
        Assert.InRange(most, 1, 100);
    }

    [Fact]
    public void A_store_of_a_terabyte_has_a_few_thousand_blob_tables_and_has_rewritten_each_blob_at_most_once()
    {
        const long flushBytes = 17 << 20, storeBytes = 1L << 40;
        var options = new TableOptions();
        // A merged table has no room for a neighbour, so it is only counted.
        var (recent, finished, rewrittenBytes) = (new List<long>(), 0, 0L);
        for (var bytes = flushBytes; bytes < storeBytes; bytes += flushBytes)
        {
            recent.Add(flushBytes);
            var tableBytes = MergePolicy.TableBytes(bytes, options.TableBytes);
            if (MergePolicy.CountSmallBlobTables(recent, tableBytes) <= options.SmallBlobTablesMax)
                continue;
            var (from, count) = MergePolicy.ChooseSmallBlobTables(recent, tableBytes).GetOffsetAndLength(recent.Count);
            Assert.Equal(0, from);
            rewrittenBytes += count * flushBytes;
            Assert.True((count + 1) * flushBytes > tableBytes);
            recent.RemoveRange(0, count);
            finished++;
        }
        Assert.InRange(finished + recent.Count, 4_096, 4_500);
        Assert.InRange(rewrittenBytes, 1, storeBytes);
    }

    private static void Write(TableFixture fixture, IEnumerable<int> keys, int valueBytes)
    {
        foreach (var key in keys)
        {
            var value = new byte[valueBytes];
            Array.Fill(value, (byte)key);
            // The keys of each flush lie among those of all others.
            fixture.Put([1, .. BitConverter.GetBytes(key * 7_919)], value);
        }
        fixture.Publish();
        fixture.FlushAll();
    }

    private static void Delete(TableFixture fixture, Func<int, bool> which) => Write(fixture, Enumerable.Range(0, Keys).Where(which), 0);

    private TableFixture Filled(TableOptions options)
    {
        var fixture = new TableFixture(options: options, rule: rule);
        fixture.Open();
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(KeysPerFlush))
            Write(fixture, keys, ValueBytes);
        Assert.Equal(Keys / KeysPerFlush, fixture.BlobPaths.Count);
        return fixture;
    }

    private void Compact(TableFixture fixture)
    {
        rule.Floor = fixture.LastVersion;
        fixture.Store.Reclaim();
        fixture.Settle();
        fixture.AssertShownAbove(rule.Floor);
        Assert.Empty(fixture.Failures);
    }
}
