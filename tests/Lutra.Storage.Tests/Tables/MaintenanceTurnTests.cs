using Lutra.Storage.Tables;

namespace Lutra.Storage.Tests.Tables;

/// <summary>Writes wait for flushes, so no long work of the same stage may keep a flush waiting.</summary>
public sealed class MaintenanceTurnTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public void A_flush_does_not_wait_for_the_deletion_of_a_large_table()
    {
        var options = new TableOptions(MemtableBytes: 64 << 20) { SpillBytes = long.MaxValue, InlineValueBytesMax = int.MaxValue };
        using var fixture = new TableFixture(options: options);
        fixture.Open();
        for (byte key = 0; key < 40; key++)
            fixture.Put([key], new byte[1 << 20]);
        fixture.Publish();
        fixture.FlushAll();
        var (large, view) = (Assert.Single(fixture.TablePaths), fixture.Store.Pin());
        fixture.Store.MergeAll();
        fixture.Settle();

        view.Dispose();
        var tables = fixture.TablePaths;
        RequestSmallFlush(fixture);
        Assert.True(fixture.Scheduler.RunUntil(() => fixture.TablePaths.Except(tables).Any(), Patience));
        Assert.Contains(large, fixture.TablePaths);

        fixture.Settle();
        Assert.DoesNotContain(large, fixture.TablePaths);
    }

    [Fact]
    public void A_flush_does_not_wait_for_the_estimate_of_dead_space()
    {
        var rule = new DropBelowFloorRule();
        using var fixture = new TableFixture(options: new TableOptions(), rule: rule);
        fixture.Open();
        for (var key = 0; key < 10_000; key++)
            fixture.Put(BitConverter.GetBytes(key), new byte[100]);
        fixture.Publish();
        fixture.FlushAll();

        var before = rule.Checked;
        fixture.Store.Reclaim();
        RequestSmallFlush(fixture);
        Assert.True(fixture.Scheduler.RunUntil(() => fixture.Store.Durable == fixture.Store.Applied, Patience));
        var untilFlushed = rule.Checked - before;
        fixture.Settle();

        Assert.InRange(untilFlushed, 0, (rule.Checked - before) / 2);
        Assert.NotEqual(before, rule.Checked);
    }

    [Fact]
    public void Merges_go_on_although_a_sample_is_always_wanted()
    {
        var random = new Random(1);
        using var fixture = new TableFixture();
        var store = fixture.Open();
        for (var step = 0; step < 20_000; step++)
        {
            store.Reclaim();
            if (store.HasRoom)
                fixture.Batch(random, puts: 2);
            fixture.Scheduler.RunOne();
            using var tables = store.PinTables();
            Assert.InRange(tables.Files.Count, 0, 6 * TableFixture.Small.TablesMax);
            if (fixture.Flushed.Count == 40)
                return;
        }
        Assert.Fail("Flushes made no progress.");
    }

    [Fact]
    public void A_flush_that_finds_the_disk_full_at_any_byte_gets_the_space_of_a_table_that_is_released_later()
    {
        for (var (room, isFlushed) = (0, false); !isFlushed; room += 7)
        {
            Assert.True(room < 10_000, "The flush never had enough space.");
            using var fixture = new TableFixture();
            fixture.Open();
            fixture.Batch(new Random(1), puts: 30);
            fixture.FlushAll();
            var view = fixture.Store.Pin();
            fixture.Store.MergeAll();
            fixture.Settle();
            fixture.Disk.Faults.QuotaBytes = fixture.Disk.UsedBytes + room;
            RequestSmallFlush(fixture);
            fixture.Settle();
            isFlushed = fixture.Store.Durable == fixture.Store.Applied;

            view.Dispose();
            fixture.Settle();
            Assert.Equal(fixture.Store.Applied, fixture.Store.Durable);
        }
    }

    private static void RequestSmallFlush(TableFixture fixture)
    {
        fixture.Put([255], [1]);
        fixture.Publish();
        fixture.Store.RequestFlush();
    }
}
