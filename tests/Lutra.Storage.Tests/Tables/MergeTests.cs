using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Maintenance;

namespace Lutra.Storage.Tests.Tables;

public sealed class MergeTests
{
    [Theory]
    [InlineData(new long[] { 1, 1, 1 }, 3, 0)]              // no more than the maximum
    [InlineData(new long[] { 1, 1, 1, 1 }, 3, 4)]           // all alike: all of them
    [InlineData(new long[] { 1, 2, 4, 8 }, 3, 2)]           // each larger than all newer: only as many as needed
    [InlineData(new long[] { 1, 1, 2, 100 }, 3, 3)]         // the large one is left alone
    [InlineData(new long[] { 9, 1, 1, 1, 1 }, 3, 5)]
    [InlineData(new long[] { 1, 1, 1, 1, 1, 900 }, 3, 5)]
    public void A_merge_takes_the_newest_tables_of_like_size(long[] lengths, int tablesMax, int expected) =>
        Assert.Equal(expected, MergePolicy.Choose(lengths, tablesMax));

    [Theory]
    [InlineData(64, 10, 2)]
    [InlineData(4_096, 16, 4)]
    public void Rewriting_stays_logarithmic(int flushes, int runsMax, int rewritesMax)
    {
        List<long> tables = [];
        var rewritten = 0L;
        var options = new TableOptions(TableBytes: 1);
        for (var flush = 1; flush <= flushes; flush++)
        {
            tables.Insert(0, 1);
            while (MergePolicy.Choose(tables, MergePolicy.RunsMax(flush, options)) is > 0 and var count)
            {
                var merged = tables.Take(count).Sum();
                rewritten += merged;
                tables.RemoveRange(0, count);
                tables.Insert(0, merged);
            }
            Assert.True(tables.Count <= runsMax);
        }
        Assert.True(rewritten < rewritesMax * flushes, $"each byte was rewritten {rewritten / (double)flushes:F1} times");
    }

    [Fact]
    public void A_merged_table_is_deleted_once_the_last_view_that_reads_it_is_gone()
    {
        var random = new Random(1);
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Batch(random);
        fixture.FlushAll();
        var first = Assert.Single(fixture.TablePaths);
        var view = fixture.Store.Pin();
        var second = fixture.Store.Pin();
        for (var i = 0; i < 8; i++)
        {
            fixture.Batch(random);
            fixture.FlushAll();
        }
        Assert.Contains(first, fixture.TablePaths);
        fixture.States[view.Applied].AssertShownBy(view, random);
        view.Dispose();
        view.Dispose();
        fixture.Settle();
        Assert.Contains(first, fixture.TablePaths);
        second.Dispose();
        fixture.Settle();
        Assert.DoesNotContain(first, fixture.TablePaths);
        Assert.Throws<ObjectDisposedException>(() => view.OpenCursor());
    }

    [Fact]
    public void A_merge_that_keeps_nothing_leaves_no_table()
    {
        var random = new Random(2);
        var rule = new DropBelowFloorRule { Floor = ulong.MaxValue };
        using var fixture = new TableFixture(rule: rule);
        fixture.Open();
        for (var i = 0; i < 4; i++)
        {
            fixture.Batch(random, valueBytesMax: 1);
            fixture.FlushAll();
        }
        Assert.Empty(fixture.TablePaths);
        fixture.States[TableFixture.At(4)] = new ModelState();
        fixture.Restart();
        fixture.AssertShown(random);
    }

    [Fact]
    public void Merges_do_not_starve_while_flushes_always_have_work()
    {
        var random = new Random(3);
        using var fixture = new TableFixture();
        var store = fixture.Open();
        var (most, version) = (0, 0ul);
        for (var i = 0; i < 300; i++)
        {
            // The applier writes as fast as it may.
            while (store.HasRoom)
            {
                version++;
                for (var put = 0; put < 20; put++)
                    store.Put(ModelKeys.Any(random), version, new byte[40]);
                store.Publish(TableFixture.At(version));
            }
            Assert.True(fixture.Scheduler.RunUntil(() => store.HasRoom, TimeSpan.FromSeconds(10)));
            using var set = store.PinTables();
            most = Math.Max(most, set.Files.Count);
        }
        Assert.True(most <= (4 * TableFixture.Small.TablesMax) + 2, $"{most} tables");
    }

    [Fact]
    [CheckTier]
    public void Writes_go_on_while_everything_is_merged_and_tables_do_not_pile_up()
    {
        using var fixture = new TableFixture(options: TableFixture.Small with { TableBytes = 100_000, StepBytes = 300 });
        var store = fixture.Open();
        for (var key = 0; key < 3_000; key++)
        {
            fixture.Put(BitConverter.GetBytes(key), new byte[100]);
            if (key % 20 != 19)
                continue;
            fixture.Publish();
            fixture.Settle();
        }
        fixture.FlushAll();
        var old = fixture.TablePaths;
        store.MergeAll();
        var (puts, most) = (0, 0);
        while (fixture.TablePaths.Intersect(old).Any())
        {
            fixture.Put(BitConverter.GetBytes(puts++), new byte[100]);
            fixture.Publish();
            for (var i = 0; i < 8; i++)
                fixture.Scheduler.RunOne();
            Assert.True(store.HasRoom, $"put {puts} has to wait; {store.Sizes.Tables} tables");
            most = Math.Max(most, store.Sizes.Tables);
        }
        Assert.True(puts > 500, $"only {puts} puts");
        Assert.InRange(most, 2 * TableFixture.Small.TablesMax, 8 * TableFixture.Small.TablesMax);
        fixture.AssertShown(new Random(1));
    }

    [Fact]
    [Reaches("storage: recent tables merged", "storage: merge ended for all")]
    public void Dead_space_comes_back_before_a_merge_that_began_earlier_has_ended()
    {
        var rule = new DropBelowFloorRule();
        using var fixture = new TableFixture(options: TableFixture.Small with { TableBytes = 3_000, StepBytes = 300 }, rule: rule);
        fixture.Open();
        PutAll(new byte[100]);
        fixture.Settle();
        PutAll([]);
        // Everything was deleted, and merges of what was written last are running.
        for (var i = 0; i < 100; i++)
            fixture.Scheduler.RunOne();
        rule.Floor = fixture.LastVersion;
        fixture.Store.Reclaim();
        var before = fixture.Disk.Operations;
        fixture.Settle();
        Assert.Equal(0, fixture.Store.Sizes.TableBytes);
        // Over 500 if it waits for these merges.
        Assert.InRange(fixture.Disk.Operations - before, 1, 350);

        void PutAll(byte[] value)
        {
            for (var key = 0; key < 3_000; key++)
            {
                fixture.Put(BitConverter.GetBytes(key), value);
                if (key % 20 != 19)
                    continue;
                fixture.Publish();
                while (!fixture.Store.HasRoom)
                    fixture.Scheduler.RunOne();
            }
        }
    }

    [Fact]
    public void Merging_all_tables_drops_dead_entries_from_old_and_large_tables()
    {
        var random = new Random(2);
        var rule = new DropBelowFloorRule();
        using var fixture = new TableFixture(rule: rule);
        fixture.Open();
        for (var batch = 0; batch < 40; batch++)
            fixture.Batch(random);
        fixture.FlushAll();
        var before = fixture.Store.Sizes;

        // The data in memory are included.
        fixture.Batch(random);
        rule.Floor = fixture.LastVersion;
        fixture.Settle();
        fixture.Store.MergeAll();
        fixture.Settle();
        var after = fixture.Store.Sizes;
        Assert.Equal((1, 0L), (after.Tables, after.MemtableBytes));
        Assert.True(after.TableBytes < before.TableBytes / 2, $"{after.TableBytes} of {before.TableBytes}");
        Assert.Equal(fixture.Store.Applied, fixture.Store.Durable);
        Assert.True(rule.Dropped > 0);

        // Once is enough, and an empty store has nothing to merge.
        var path = Assert.Single(fixture.TablePaths);
        fixture.Settle();
        Assert.Equal(path, Assert.Single(fixture.TablePaths));
        using var empty = new TableFixture();
        empty.Open();
        empty.Store.MergeAll();
        empty.Settle();
        Assert.Empty(empty.TablePaths);
    }

    [Theory]
    [InlineData(new[] { 820, 180 }, 0, 0)]
    [InlineData(new[] { 750, 250 }, 0, 1)]
    [InlineData(new[] { 750, 250 }, 1000, 0)]                // less than a quarter of a memtable
    [InlineData(new[] { 0, 1000 }, 1000, 1)]
    [InlineData(new int[0], 0, 0)]
    [InlineData(new[] { 10, 90, 900, 0 }, 0, 0)]             // little of the whole
    [InlineData(new[] { 10, 0, 10, 390, 900, 90 }, 0, 2)]    // the oldest run has little to drop
    [InlineData(new[] { 10, 290, 90, 0, 750, 250 }, 0, 3)]
    public void Runs_are_merged_where_much_is_dead(int[] liveAndDead, long memtable, int expected) =>
        Assert.Equal(expected, MergePolicy.ChooseForSpace([.. liveAndDead.Chunk(2).Select(run => new RunSpace(run[0], run[1]))], memtable));

    [Theory]
    [InlineData(100, true)]
    [InlineData(0, false)]
    public void Old_tables_are_rewritten_only_if_that_frees_space(int churnBytes, bool staysUntouched)
    {
        var rule = new DropBelowFloorRule();
        using var fixture = new TableFixture(options: TableFixture.Small with { TablesMax = 100 }, rule: rule);
        fixture.Open();
        for (var key = 0; key < 500; key++)
            Put(key, 100);
        fixture.Store.MergeAll();
        fixture.Settle();
        var (oldest, clean) = (Assert.Single(fixture.TablePaths), fixture.Store.Sizes.TableBytes);

        // Either a few keys change often, or many are deleted, whose tombstones only a merge of everything drops.
        for (var write = 0; write < 1_000; write++)
            Put(churnBytes > 0 ? write % 10 : 1_000 + write, churnBytes);
        fixture.FlushAll();
        rule.Floor = fixture.LastVersion;
        fixture.Store.Reclaim();
        fixture.Settle();

        Assert.InRange(fixture.Store.Sizes.TableBytes, clean * 0.9, clean * 1.1);
        Assert.Equal(staysUntouched, fixture.TablePaths.Contains(oldest));

        void Put(int key, int valueBytes)
        {
            fixture.Put(BitConverter.GetBytes(key), new byte[valueBytes]);
            fixture.Publish();
            fixture.Settle();
        }
    }

    [Theory]
    [InlineData(100, 16)]
    [InlineData(1600, 100)]
    [InlineData(1L << 40, 256 << 20)]
    public void A_merge_writes_tables_of_a_sixteenth(long length, long expected) =>
        Assert.Equal(expected, MergePolicy.TableBytes(length, leastBytes: 16));

    [Fact]
    public void A_merge_of_everything_needs_room_for_two_tables_of_each_run_and_the_new_one() =>
        Assert.Equal(16 + (2 * 20) + 16, MergePolicy.RoomBytes([(16, 16), (200, 20)], leastBytes: 16));

    [Fact]
    public void Merging_keys_that_were_written_in_order_needs_no_second_copy()
    {
        var rule = new DropBelowFloorRule();
        using var fixture = new TableFixture(options: TableFixture.Small with { TableBytes = 3_000, TablesMax = 1_000 }, rule: rule);
        fixture.Open();
        PutRun(firstKey: 0, keys: 500);
        PutRun(firstKey: 500, keys: 1_500);

        var (before, room, peak) = (fixture.Disk.UsedBytes, fixture.Store.MergeRoomBytes, 0L);
        fixture.Store.MergeAll();
        while (fixture.Scheduler.RunOne())
            peak = Math.Max(peak, fixture.Disk.UsedBytes);
        Assert.InRange(room, 1, before / 2);
        Assert.InRange(peak - before, 1, room);

        // Each key twice, so that reclaiming merges the flushed tables. Like the keyspace, with a record before and after the clients' keys.
        void PutRun(int firstKey, int keys)
        {
            foreach (var chunk in Enumerable.Range(firstKey, keys).Concat(Enumerable.Range(firstKey, keys)).Chunk(20))
            {
                foreach (var key in chunk)
                    fixture.Put([1, (byte)(key >> 8), (byte)key], new byte[100]);
                fixture.Put([0], [1]);
                fixture.Put([2], [1]);
                fixture.Publish();
                fixture.Settle();
            }

            fixture.FlushAll();
            rule.Floor = fixture.LastVersion;
            fixture.Store.Reclaim();
            fixture.Settle();
        }
    }

    [Fact]
    public void Dead_space_comes_back_without_a_write_and_needs_room_for_few_tables()
    {
        const int Keys = 1000;
        var rule = new DropBelowFloorRule();
        using var fixture = new TableFixture(options: TableFixture.Small with { TableBytes = 3_000 }, rule: rule);
        fixture.Open();
        PutAll(step: 1, new byte[100]);
        fixture.Store.MergeAll();
        fixture.Settle();
        var clean = fixture.Store.Sizes;
        Assert.True(clean.Tables > 10, $"{clean.Tables} tables");
        fixture.AssertShown(new Random(1));

        // Half of the keys are written again. Nothing is dropped while the old versions can be read.
        PutAll(step: 2, new byte[100]);
        fixture.Store.Reclaim();
        fixture.Settle();
        Assert.True(fixture.Store.Sizes.TableBytes > 1.4 * clean.TableBytes);
        Assert.InRange(fixture.Store.Sizes.OldBytes, 0.4 * clean.TableBytes, 0.6 * clean.TableBytes);

        rule.Floor = fixture.LastVersion;
        fixture.Disk.Faults.QuotaBytes = fixture.Disk.UsedBytes + (clean.TableBytes / 4);
        fixture.Store.Reclaim();
        fixture.Settle();
        Assert.Empty(fixture.OutOfSpace);
        Assert.InRange(fixture.Store.Sizes.TableBytes, 0.9 * clean.TableBytes, 1.1 * clean.TableBytes);

        // All are deleted.
        PutAll(step: 1, []);
        rule.Floor = fixture.LastVersion;
        fixture.Store.Reclaim();
        fixture.Settle();
        Assert.Equal((0, 0L), (fixture.Store.Sizes.Tables, fixture.Store.Sizes.TableBytes));
        Assert.Empty(fixture.TablePaths);

        void PutAll(int step, byte[] value)
        {
            for (var key = 0; key < Keys; key += step)
            {
                fixture.Put(BitConverter.GetBytes(key), value);
                if (key % 20 != 0)
                    continue;
                fixture.Publish();
                fixture.Settle();
            }
            fixture.Publish();
            fixture.FlushAll();
        }
    }
}
