using Lutra.Raft;
using Lutra.Storage.Files;
using static Lutra.Storage.Tests.Log.LogFixture;

namespace Lutra.Storage.Tests.Log;

/// <summary>Disk errors: failed writes and syncs end everything, a full disk does not.</summary>
public sealed class LogFaultTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void D01_D02_after_a_sync_that_fails_nothing_is_reported_and_nothing_acknowledged_is_lost(bool staysCached)
    {
        for (var at = 1; at <= 40; at++)
        {
            FailAndRestart(node =>
            {
                node.Disk.Faults.FailSyncIn = at;
                node.Disk.Faults.FailedSyncStaysCached = staysCached;
            });
        }
    }

    [Fact]
    public void D03_a_read_that_fails_at_any_point_of_recovery_is_not_taken_for_the_end_of_the_log()
    {
        var node = new LogFixture();
        node.Open();
        node.Append(1, 1, 60, hardState: new HardState(new(3), new NodeId(2)));
        node.Run();
        node.Cut(1, 10);
        node.AppendAndRun(2, 50, 20);
        var expected = Contents(node.Log);
        var reads = 0;
        for (var hasFailed = true; hasFailed; reads++)
        {
            node.Disk.Faults.FailReadIn = reads + 1;
            if (Record.Exception(node.Restart) is { } refusal)
                Assert.IsType<DiskException>(refusal);
            hasFailed = node.Disk.Faults.FailReadIn == 0;
            node.Disk.Faults.FailReadIn = 0;
            Assert.Equal(expected, Contents(node.Restart()));
            Assert.Equal(new HardState(new(3), new NodeId(2)), node.Log.HardState);
        }

        Assert.True(reads > 5, $"Recovery made only {reads} reads.");
    }

    [Fact]
    [Reaches("storage: segment could not be made", "storage: unfinished segment deleted")]
    public void D02_after_a_write_that_fails_nothing_is_reported_and_half_a_record_is_no_damage()
    {
        for (var at = 1; at <= 40; at++)
            FailAndRestart(node => node.Disk.Faults.FailWriteIn = at);
    }

    [Theory]
    [InlineData(1, 60)]
    [InlineData(1, 300)]
    [InlineData(5, 300)]
    public void D03_a_torn_write_that_was_cleared_in_part_only_is_still_no_damage(int entries, int payloadBytes)
    {
        var node = new LogFixture();
        node.Open();
        node.AppendAndRun(1, 1, 5);
        node.Disk.Faults.FailWriteIn = 1;
        node.Append(1, 6, entries, payloadBytes);
        node.Run();
        Assert.NotNull(node.Failure);
        node.Process.Kill();
        node.Disk.Kill();
        var torn = node.Disk.Save();
        for (var at = 1; at <= 8; at++)
        {
            node.Disk.Restore(torn);
            node.Disk.Faults.FailWriteIn = at;
            try
            {
                node.Restart();
            }
            catch (DiskException)
            {
                // One of the writes of the recovery.
            }

            node.Disk.Faults.FailWriteIn = 0;
            Assert.Equal(Positions(1, 1, 5), Contents(node.Restart()));
        }
    }

    [Theory]
    [InlineData(3, 60)]
    [InlineData(9, 500)]
    public void D05_a_byte_that_one_read_alone_brings_is_never_written_to_the_disk(int entries, int payloadBytes)
    {
        var node = new LogFixture();
        node.Open();
        for (var index = 1; index <= entries; index++)
            node.AppendAndRun(1, (ulong)index, 1, payloadBytes);
        for (var at = 1; at <= 60; at++)
        {
            node.Disk.Faults.MisreadIn = at;
            try
            {
                Assert.Equal(Positions(1, 1, entries), Contents(node.Restart()));
            }
            catch (DamagedFileException)
            {
                // It was detected.
            }

            node.Disk.Faults.MisreadIn = 0;
            Assert.Equal(Positions(1, 1, entries), Contents(node.Restart()));
        }
    }

    [Fact]
    public void D02_unsynced_pages_are_written_again_before_use_after_a_crash()
    {
        foreach (var seed in Search.Rounds(20))
        {
            var node = new LogFixture((ulong)seed);
            node.Open();
            node.Disk.Faults.StallSyncs = true;
            node.AppendAndRun(1, 1, 3);
            // Killed between write and sync. The next process finds the entries, and may acknowledge them.
            Assert.Equal("3@1", node.Restart().Last.ToString());
            Assert.Equal(Positions(1, 1, 3), Contents(node.RestartAfterPowerCut(seed)));
        }
    }

    [Fact]
    public void D06_old_records_of_a_recycled_segment_are_never_accepted()
    {
        foreach (var seed in Search.Rounds(40))
        {
            var node = new LogFixture((ulong)seed);
            node.Open();
            node.AppendAndRun(1, 1, 100);
            node.Cut(1, 100);
            node.Run();
            node.AppendAndRun(1, 101, 30);
            node.Cut(1, 130);
            node.Run();
            // New entries are written to segments that were full of valid records.
            node.AppendAndRun(2, 131, 10);
            node.Disk.Faults.StallSyncs = true;
            node.Append(2, 141, 10);
            node.Run();
            var log = node.RestartAfterPowerCut(seed);
            node.Model.RequireMatches(log);
            Assert.True(log.Last.Index.Value is 140 or 150, $"{log.Last}");
        }
    }

    [Fact]
    [Reaches("storage: log disk full", "storage: log has space again")]
    public void D09_a_full_disk_is_reported_as_missing_space_not_as_a_failed_write()
    {
        for (long quota = 0; quota < 80_000; quota += 761)
        {
            var node = new LogFixture();
            node.Disk.Faults.QuotaBytes = 70_000 + quota;
            node.Open();
            ulong next = 1;
            for (var round = 0; round < 30 && !node.Log.IsFull; round++)
            {
                node.AppendAndRun(1, next, 7);
                next += 7;
            }
            if (!node.Log.IsFull)
                continue;

            // Entries that still fit are accepted and others wait. Nothing fails.
            while (node.Log.RoomBytes >= 160)
                node.AppendAndRun(1, next++, 1);
            var acknowledged = node.Persisted;
            node.AppendAndRun(1, next, 60);
            Assert.Null(node.Failure);
            Assert.Null(node.Crash);
            Assert.True(node.Persisted.Index.Value < next + 59);
            Assert.Equal((int)node.Persisted.Index.Value, Contents(node.Log).Length);
            Assert.True(acknowledged.Index <= node.Persisted.Index);

            node.Disk.Faults.QuotaBytes = null;
            for (var tick = 0; tick < 64 && node.Log.IsFull; tick++)
            {
                node.Log.RetryRoom();
                node.Run();
            }
            Assert.False(node.Log.IsFull);
            Assert.Equal(next + 59, node.Persisted.Index.Value);
            node.Model.RequireMatches(node.RestartAfterPowerCut(1));
        }
    }

    [Fact]
    [Reaches("storage: full disk retry postponed")]
    public void A_disk_that_stays_full_is_tried_less_often_but_at_least_every_64_ticks()
    {
        var node = new LogFixture();
        node.Open();
        node.Run();
        node.Disk.Faults.QuotaBytes = node.Disk.UsedBytes;
        node.AppendAndRun(1, 1, 100);
        Assert.InRange(AttemptsIn(ticks: 300), 5, 12);

        node.Disk.Faults.QuotaBytes = null;
        Assert.Equal(1, AttemptsIn(ticks: 64));
        Assert.Equal(100UL, node.Persisted.Index.Value);

        int AttemptsIn(int ticks)
        {
            var attempts = 0;
            for (var tick = 0; tick < ticks; tick++)
            {
                var before = node.Scheduler.EventsRun;
                node.Log.RetryRoom();
                node.Run();
                attempts += node.Scheduler.EventsRun > before ? 1 : 0;
            }
            return attempts;
        }
    }

    [Fact]
    [Reaches("storage: writer waits for segment")]
    public void D09_a_cut_frees_segments_on_a_full_disk()
    {
        var node = new LogFixture();
        node.Open();
        node.AppendAndRun(1, 1, 60);
        node.Disk.Faults.QuotaBytes = node.Disk.UsedBytes;
        node.AppendAndRun(1, 61, 100);
        Assert.True(node.Log.IsFull);
        var stuck = node.Persisted;
        Assert.True(stuck.Index.Value < 160);
        node.Cut(1, 60);
        node.Run();
        Assert.True(node.Persisted.Index > stuck.Index);
        node.Cut(1, node.Persisted.Index.Value);
        node.Run();
        Assert.Equal("160@1", node.Persisted.ToString());
    }

    [Fact]
    public void D09_the_hard_state_and_a_reset_need_no_room()
    {
        var node = new LogFixture();
        node.Open();
        node.AppendAndRun(1, 1, 60);
        node.Disk.Faults.QuotaBytes = node.Disk.UsedBytes;
        node.AppendAndRun(1, 61, 100);
        node.Log.Append(new HardState(new(7), new NodeId(3)), []);
        node.Run();
        Assert.Equal("hard state 7/3", node.Events[^1]);
        node.Reset(7, 500);
        node.Run();
        node.AppendAndRun(7, 501, 5);
        Assert.Equal("505@7", node.Persisted.ToString());
        Assert.Equal("505@7", node.RestartAfterPowerCut(1).Last.ToString());
    }

    [Fact]
    public void D10_while_the_disk_is_stuck_the_hard_state_is_not_reported()
    {
        var node = new LogFixture();
        node.Open();
        node.Disk.Faults.StallSyncs = true;
        node.Log.Append(new HardState(new(2), null), Entries(2, 1, 1));
        node.Run();
        Assert.Empty(node.Events);
    }

    private static void FailAndRestart(Action<LogFixture> inject)
    {
        var node = new LogFixture();
        node.Open();
        inject(node);
        for (ulong round = 0; round < 12 && node.Failure is null; round++)
        {
            node.Append(1, round * 8 + 1, 8, hardState: new HardState(new(round + 1), null));
            node.Run();
            if (round % 4 == 3)
                node.Cut(1, round * 8);
        }
        Assert.NotNull(node.Failure);
        Assert.Null(node.Crash);
        Assert.Equal("failed", node.Events[^1]);
        node.Log.Append(new HardState(new(99), null), []);
        node.Run();
        Assert.Equal("failed", node.Events[^1]);
        Assert.Single(node.Events, told => told == "failed");
        node.Model.RequireMatches(node.Restart());
        Assert.True(node.Log.HardState.Term.Value >= node.HardState.Term.Value);

        // The node may acknowledge whatever it has found, so all of that must be on the disk, and not only in the cache.
        var found = (node.Log.HardState, node.Log.Start, node.Log.Last);
        node.Model.RequireMatches(node.RestartAfterPowerCut(1));
        Assert.Equal(found, (node.Log.HardState, node.Log.Start, node.Log.Last));
    }
}
