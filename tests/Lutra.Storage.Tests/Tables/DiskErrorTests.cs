using Lutra.Raft;

namespace Lutra.Storage.Tests.Tables;

public sealed class DiskErrorTests
{
    [Fact]
    public void D02_a_table_whose_write_or_sync_fails_is_rewritten_under_another_number()
    {
        foreach (var inject in new Action<TableFixture>[] { fixture => fixture.Disk.Faults.FailWriteIn = 1, fixture => fixture.Disk.Faults.FailSyncIn = 1 })
        {
            var random = new Random(1);
            using var fixture = new TableFixture();
            fixture.Open();
            fixture.Batch(random);
            inject(fixture);
            fixture.FlushAll();
            Assert.Empty(fixture.Failures);
            Assert.Equal(["tables/0000000000000002.table"], fixture.TablePaths);
            fixture.Restart(powerCut: random);
            Assert.Equal(TableFixture.At(1), fixture.Store.Durable);
            fixture.AssertShown(random);
        }
    }

    [Fact]
    public void D02_a_table_that_fails_twice_waits_for_RetryWrites()
    {
        var random = new Random(2);
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Batch(random);
        fixture.Disk.Faults.FailWriteIn = 1;
        fixture.Store.RequestFlush();
        fixture.Scheduler.RunUntil(() => fixture.Store.WriteFailure is not null, TimeSpan.FromSeconds(1));
        fixture.Disk.Faults.FailWriteIn = 1;
        fixture.Settle();
        Assert.NotNull(fixture.Store.WriteFailure);
        Assert.Equal(LogPosition.Zero, fixture.Store.Durable);
        Assert.Empty(fixture.TablePaths);
        fixture.AssertShown(random);

        fixture.Store.RetryWrites();
        fixture.Settle();
        Assert.Null(fixture.Store.WriteFailure);
        Assert.Equal(TableFixture.At(1), fixture.Store.Durable);
        fixture.Store.RetryWrites();
        Assert.True(fixture.Scheduler.IsIdle);
    }

    [Theory]
    [InlineData(2)] // the folder, for the table's name
    [InlineData(3)] // the new manifest
    [InlineData(4)] // the folder, for the manifest's name
    [Reaches("storage: tables failed")]
    public void D02_a_failed_sync_of_manifest_or_folder_stops_the_node(int sync)
    {
        var random = new Random(3);
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Batch(random);
        fixture.Disk.Faults.FailSyncIn = sync;
        fixture.Store.RequestFlush();
        fixture.Settle();
        Assert.Contains("tables", Assert.Single(fixture.Failures).Path, StringComparison.Ordinal);
        Assert.Empty(fixture.Flushed);
        var operations = fixture.Disk.Operations;
        fixture.Store.RequestFlush();
        fixture.Store.RetryWrites();
        fixture.Settle();
        Assert.Equal(operations, fixture.Disk.Operations);
        // The kernel dropped what it could not write. The disk has the state before, or the one after if only the last sync is in doubt.
        fixture.Restart(powerCut: random);
        fixture.AssertShown(random);
    }

    [Fact]
    [Reaches("storage: manifest found no room")]
    public void D09_a_full_disk_at_any_byte_of_a_flush_is_reported_and_survived_without_a_restart()
    {
        var random = new Random(4);
        var bytesNeeded = 0L;
        for (var room = 0; bytesNeeded == 0 || room < bytesNeeded + 50; room += 7)
        {
            using var fixture = new TableFixture();
            fixture.Open();
            fixture.Batch(new Random(5));
            fixture.FlushAll();
            fixture.Batch(new Random(6));
            var used = fixture.Disk.UsedBytes;
            fixture.Disk.Faults.QuotaBytes = used + room;
            fixture.Store.RequestFlush();
            fixture.Settle();
            Assert.Empty(fixture.Failures);
            fixture.AssertShown(random);
            if (fixture.OutOfSpace.Count == 0)
            {
                bytesNeeded = bytesNeeded == 0 ? room : bytesNeeded;
            }
            else
            {
                Assert.Equal([true], fixture.OutOfSpace);
                Assert.Equal(TableFixture.At(1), fixture.Store.Durable);
                Assert.NotNull(fixture.Store.WriteFailure);
                fixture.Store.RetryWrites();
                fixture.Settle();
                Assert.Equal([true], fixture.OutOfSpace);
                fixture.Disk.Faults.QuotaBytes = null;
                fixture.Store.RetryWrites();
                fixture.Settle();
                Assert.Equal([true, false], fixture.OutOfSpace);
            }
            Assert.Equal(TableFixture.At(2), fixture.Store.Durable);
            fixture.Restart(powerCut: random);
            fixture.AssertShown(random);
        }
        Assert.True(bytesNeeded > 300);
    }

    [Fact]
    [Reaches("storage: retired table not deleted")]
    public void A_merged_table_that_cannot_be_deleted_stops_nothing_and_is_deleted_at_the_next_start()
    {
        var random = new Random(7);
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Batch(random);
        fixture.FlushAll();
        var merged = Assert.Single(fixture.TablePaths);
        using (fixture.Store.PinTables())
        {
            for (var i = 0; i < 8; i++)
            {
                fixture.Batch(random, puts: 40);
                fixture.FlushAll();
            }
            fixture.Disk.Faults.IsReadOnly = true;
        }
        fixture.Settle();
        Assert.Empty(fixture.Failures);
        Assert.Contains(merged, fixture.TablePaths);

        fixture.Disk.Faults.IsReadOnly = false;
        fixture.Restart();
        Assert.DoesNotContain(merged, fixture.TablePaths);
        fixture.AssertShown(random);
    }

    [Fact]
    public void D09_on_a_full_disk_committed_entries_are_applied_in_memory_up_to_a_limit()
    {
        var random = new Random(7);
        using var fixture = new TableFixture(options: TableFixture.Small with { MoreBytesWhenFull = 20_000 });
        fixture.Open();
        fixture.Batch(random);
        fixture.FlushAll();
        fixture.Disk.Faults.QuotaBytes = fixture.Disk.UsedBytes;
        var batches = 0;
        for (; fixture.Store.HasRoom; batches++)
        {
            Assert.True(batches < 1000, "A full disk is no limit.");
            fixture.Batch(random);
            fixture.Settle();
            fixture.AssertShown(random);
        }

        Assert.Equal([true], fixture.OutOfSpace);
        var (waited, applied) = (fixture.RoomAgainCount, fixture.Store.Applied);
        Assert.Equal((ulong)batches + 1, applied.Index.Value);
        fixture.Disk.Faults.QuotaBytes = null;
        fixture.Store.RetryWrites();
        fixture.Settle();
        Assert.True(fixture.Store.HasRoom);
        Assert.True(fixture.RoomAgainCount > waited);
        fixture.FlushAll();
        Assert.Equal(applied, fixture.Store.Durable);
        fixture.Restart(powerCut: random);
        fixture.AssertShown(random);
    }

    [Fact]
    public void D09_a_merge_that_fills_the_disk_at_any_byte_gives_its_space_back()
    {
        for (var (room, isMerged) = (0, false); !isMerged; room += 23)
        {
            Assert.True(room < 10_000, "The merge never had enough space.");
            var random = new Random(8);
            using var fixture = new TableFixture();
            fixture.Open();
            for (var table = 0; table < 2; table++)
            {
                fixture.Batch(random);
                fixture.FlushAll();
            }
            var used = fixture.Disk.UsedBytes;
            fixture.Disk.Faults.QuotaBytes = used + room;
            fixture.Store.MergeAll();
            fixture.Settle();

            isMerged = fixture.TablePaths.Count == 1;
            Assert.True(isMerged || fixture.Disk.UsedBytes == used, $"With {room} free bytes the merge kept some.");
            Assert.Empty(fixture.OutOfSpace);
            fixture.Disk.Faults.QuotaBytes = null;
            fixture.Store.RetryWrites();
            fixture.Settle();
            Assert.Single(fixture.TablePaths);
            fixture.Restart(powerCut: random);
            fixture.AssertShown(random);
        }
    }

    [Fact]
    public void A_merge_without_disk_space_waits_while_flushes_continue()
    {
        var random = new Random(6);
        using var fixture = new TableFixture();
        fixture.Open();
        for (var i = 0; i < TableFixture.Small.TablesMax; i++)
        {
            fixture.Batch(random, puts: 300);
            fixture.FlushAll();
        }
        // Room for one more small table and manifest, but not for all of them merged.
        fixture.Disk.Faults.QuotaBytes = fixture.Disk.UsedBytes + 8_000;
        fixture.Batch(random, puts: 3);
        fixture.FlushAll();
        Assert.True(fixture.TablePaths.Count > TableFixture.Small.TablesMax);
        Assert.NotNull(fixture.Store.WriteFailure);
        Assert.Empty(fixture.Failures);
        fixture.AssertShown(random);
        fixture.Disk.Faults.QuotaBytes = null;
        for (var retry = 0; retry < 4; retry++)
        {
            fixture.Store.RetryWrites();
            fixture.Settle();
        }
        Assert.True(fixture.TablePaths.Count <= TableFixture.Small.TablesMax);
        fixture.AssertShown(random);
    }
}
