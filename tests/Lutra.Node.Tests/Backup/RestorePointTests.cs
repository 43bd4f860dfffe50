using Lutra.Keyspace.Commands;
using Lutra.Node.Backup.Format;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Backup;

/// <summary>A restore gives exactly the requested point.</summary>
public sealed class RestorePointTests
{
    [Fact]
    public void Every_revision_and_every_moment_between_two_writes_can_be_restored()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        List<(long Revision, DateTimeOffset Time)> points = [];
        for (var number = 0; number < 40; number++)
        {
            var revision = backup.Put("n", $"{number}");
            backup.Run(seconds: 0.2);
            points.Add((revision, backup.Now));
            backup.Run(seconds: 0.2);
        }

        backup.Put("n", "last");
        backup.Run(seconds: 3);
        Assert.True(backup.Survey.Bases.Count() > 2);
        foreach (var (number, (revision, time)) in points.Index())
            Assert.Equal(($"{number}", $"{number}"), (backup.Restored("n", new() { Revision = revision }), backup.Restored("n", new() { Time = time })));
        Assert.Empty(backup.Verify().Problems);
    }

    [Fact]
    public void Points_outside_the_backup_are_refused()
    {
        var backup = new BackedUpCluster();
        var revision = backup.Put("a", "1");
        backup.Run(seconds: 3);
        Assert.Contains("after the end of the backup", backup.Refusal(new() { Time = backup.Now }), StringComparison.Ordinal);
        Assert.Contains($"to revision {revision} at", backup.Refusal(new() { Time = backup.Now.AddHours(-1) }), StringComparison.Ordinal);
        Assert.StartsWith($"Revision {revision + 1} cannot be restored", backup.Refusal(new() { Revision = revision + 1 }), StringComparison.Ordinal);
        Assert.Contains("has no timeline f00", backup.Refusal(new() { Timeline = "f00" }), StringComparison.Ordinal);
    }

    [Fact]
    public void A_lease_ends_in_a_restore_only_where_the_log_says_so()
    {
        var backup = new BackedUpCluster();
        backup.Write(new GrantLeaseCommand(Lease: 7, TtlSeconds: 3));
        var attached = backup.Put("held", "1", lease: 7);
        backup.Run(seconds: 8);
        backup.Put("after", "1");
        backup.Run(seconds: 2);
        Assert.Equal("1", backup.Restored("held", new() { Revision = attached }));
        Assert.Null(backup.Restored("held", new() { Revision = attached + 1 }));
        backup.AssertRestoresAll();
    }

    [Fact]
    public void An_entry_after_a_base_copy_can_read_the_history_before_it()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        var old = backup.Put("n", "old");
        backup.Count(1, 12);
        Assert.True(backup.Survey.Bases.Last().Point.Revision > old);

        // The result is stored with the idempotency key.
        var read = new RangeOperation(KeyRange.Single("n"u8.ToArray()), Revision: new Revision(old));
        backup.Leader.Requests.Write(new WriteCommand(new TransactionOperation([], [read, new PutOperation("a"u8.ToArray(), "1"u8.ToArray())], [])), "once", _ => { });
        backup.Run(seconds: 1.5);
        Assert.Equal("1", backup.Restored("a"));
        backup.AssertRestoresAll();
    }

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public void A_leader_with_a_wrong_clock_spoils_neither_earlier_nor_later_times(int offsetDays)
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 3);
        var before = backup.Now.AddSeconds(-1.5);
        backup.Leader.Process!.WallClockOffset = TimeSpan.FromDays(offsetDays);
        backup.Count(4, 6);
        backup.Leader.Process.WallClockOffset = TimeSpan.Zero;
        backup.Count(7, 10);
        var after = backup.Now.AddSeconds(-1.5);
        backup.Run(seconds: 2);
        Assert.Equal(("2", "9"), (backup.Restored("n", new() { Time = before }), backup.Restored("n", new() { Time = after })));
    }

    [Fact]
    public void A_time_after_writes_that_are_dated_in_the_future_is_refused()
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 2);
        backup.Leader.Process!.WallClockOffset = TimeSpan.FromDays(365);
        backup.Count(3, 4);
        backup.Leader.Process.WallClockOffset = TimeSpan.Zero;
        var corrected = backup.Now;
        backup.Run(seconds: 1);
        backup.Count(5, 6);
        Assert.Contains("a clock was wrong", backup.Refusal(new() { Time = corrected }), StringComparison.Ordinal);
    }

    [Fact]
    public void A_restored_cluster_writes_its_own_timeline_and_can_be_restored_in_turn()
    {
        var first = new BackedUpCluster();
        var revision = first.Put("a", "1");
        first.Run(seconds: 2);
        var second = new BackedUpCluster(nodes: 3, from: first, seed: 2);
        Assert.Equal("1", second.Cluster.Get(second.Leader, "a"));
        Assert.InRange(second.Put("a", "2"), revision + 1_000_000_001, 1L << 53);
        second.Run(seconds: 2);

        second.AssertRestoresAll();
        Assert.Equal("2", second.Restored("a"));
        Assert.Equal("1", second.Restored("a", new() { Revision = revision }));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(365)]
    public void The_backup_of_a_restored_cluster_begins_with_its_first_leader(int earlierOffsetDays)
    {
        var first = new BackedUpCluster();
        first.Leader.Process!.WallClockOffset = TimeSpan.FromDays(earlierOffsetDays);
        first.Count(1, 1);
        first.Leader.Process.WallClockOffset = TimeSpan.Zero;
        first.Count(2, 3);
        first.Run(seconds: 2);
        var second = new BackedUpCluster(from: first, seed: 2);
        var elected = second.Now.AddSeconds(-4);
        second.Count(4, 5);
        Assert.Equal("3", second.Restored("n", second.Newest with { Time = elected }));
        Assert.Equal("3", second.Restored("n", new() { Time = elected }));
    }

    [Fact]
    public void An_empty_cluster_does_not_hide_the_backup_and_another_used_one_makes_the_restore_ask()
    {
        var lost = new BackedUpCluster();
        lost.Count(1, 3);
        lost.Destination.AppliedMax = 0;
        var fresh = new BackedUpCluster(adjust: options => options with { Backup = new BackupOptions(lost.Destination) }, seed: 2);
        fresh.Run(seconds: 60);
        Assert.Equal("3", lost.Restored("n"));

        fresh.Put("n", "other");
        fresh.Run(seconds: 2);
        Assert.Contains("Choose one with --timeline", lost.Refusal(), StringComparison.Ordinal);
        Assert.Equal(["3", "other"], lost.Destination.Reader.Timelines().Select(name => lost.Restored("n", new() { Timeline = name.ToString()[..6] })).Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void A_cluster_that_is_set_back_to_an_older_copy_starts_another_timeline(int writesBeforeItLooks)
    {
        var backup = new BackedUpCluster();
        var node = backup.Leader;
        backup.Count(1, 1);
        var copy = node.Disk.Save();
        backup.Count(2, 4);
        node.PowerCut();
        node.Disk.Restore(copy);
        backup.Destination.AppliedMax = 0;
        node.Start();
        Assert.True(backup.Cluster.ElectLeader(Long));
        for (var write = 0; write < writesBeforeItLooks; write++)
            backup.Put("n", "other");
        backup.Run(seconds: 4);

        Assert.Equal([1, 2], backup.Destination.Reader.Timelines().Select(name => name.Branch));
        backup.AssertRestoresAll();
        Assert.Equal("4", backup.Restored("n", new() { Timeline = backup.Destination.Reader.Timelines()[0].ToString() }));
    }

    [Fact]
    public void A_new_key_starts_a_timeline_that_needs_only_that_key()
    {
        var backup = new BackedUpCluster();
        var node = backup.Leader;
        backup.Count(1, 2);
        node.Kill();
        backup.Destination.Key = new BackupKey("new"u8);
        node.Start();
        backup.Run(seconds: 4);
        backup.Count(3, 4);
        backup.AssertRestoresAll();

        backup.Destination.Key = null;
        Assert.Contains("Pass that key's file with --key-file", backup.Refusal(), StringComparison.Ordinal);
        Assert.Equal("1", backup.Restored("n", new() { Revision = 2 }));
    }
}
