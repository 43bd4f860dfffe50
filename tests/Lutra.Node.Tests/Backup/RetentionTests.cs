using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;

namespace Lutra.Node.Tests.Backup;

public sealed class RetentionTests
{
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(20);

    [Fact]
    public void The_oldest_promised_moment_stays_restorable_and_the_backup_does_not_grow()
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, 25);
        for (var number = 26; number <= 80; number++)
        {
            backup.Count(number, number);
            Assert.Equal($"{number - 19}", backup.Restored("n", new() { Time = backup.Now - Retention + TimeSpan.FromMilliseconds(500) }));
            Assert.InRange(backup.Destination.Objects.Count, 20, 60);
        }

        Assert.Contains("cannot be restored", backup.Refusal(new() { Revision = 40 }), StringComparison.Ordinal);
        Assert.Empty(backup.Verify().Problems);
    }

    [Fact]
    public void An_idle_cluster_keeps_its_last_base_copy()
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, 2);
        backup.Run(seconds: 100);
        Assert.Single(backup.Survey.Bases);
        Assert.Equal("2", backup.Restored("n", new() { Time = backup.Now - Retention }));
    }

    [Theory]
    [InlineData(12)]
    [InlineData(60)]
    public void A_corrupt_base_copy_of_a_quiet_store_is_noticed_and_replaced(int quietSeconds)
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, 2);
        backup.Run(quietSeconds);
        var hadOlderCopy = backup.Survey.Bases.Count() > 1;
        Assert.Equal(quietSeconds < Retention.TotalSeconds, hadOlderCopy);
        FlipBitOf(backup, backup.Survey.Bases.Last());

        backup.Run(seconds: 60);
        backup.AssertRestoresAll();
        Assert.Contains(backup.Leader.LogLines, line => line.Text.Contains("is corrupt", StringComparison.Ordinal));
    }

    [Fact]
    public void A_base_copy_is_deleted_only_after_the_one_that_replaces_it_was_read_back()
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, 16);
        FlipBitOf(backup, backup.Survey.Bases.ElementAt(1));
        for (var number = 17; number <= 50; number++)
        {
            backup.Count(number, number);
            if (number > 20)
                Assert.Equal(
                    $"{number - 19}", backup.Restored("n", new() { Time = backup.Now - Retention + TimeSpan.FromMilliseconds(500) }));
        }

        Assert.Empty(backup.Verify().Problems);
        Assert.Contains(backup.Leader.LogLines, line => line.Text.Contains("Deleted the expired base copy", StringComparison.Ordinal));
    }

    [Fact]
    public void Verification_reports_that_the_oldest_log_is_missing()
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, 12);
        var log = backup.Destination.Objects.Keys.Where(name => name.Contains("/log/", StringComparison.Ordinal));
        foreach (var name in log.Take(4).ToArray())
            backup.Destination.Objects.Remove(name);
        Assert.Contains("is missing", Assert.Single(backup.Verify().Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_without_the_key_writes_no_plaintext_and_says_so()
    {
        var key = new BackupKey("a key"u8);
        var backup = new BackedUpCluster(key: key);
        RestartWith(backup, key: null);
        backup.Count(1, 5);
        Assert.Equal(key.Id, Assert.Single(backup.Destination.Reader.Timelines()).KeyId);
        Assert.Contains($"encrypted with the key {key.Id}", backup.Status.Failure, StringComparison.Ordinal);

        RestartWith(backup, key);
        backup.Run(seconds: 4);
        Assert.Null(backup.Status.Failure);
        Assert.Equal("1", backup.Restored("n", new() { Revision = 2 }));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(3, 1)]
    public void Revisions_that_neither_key_can_restore_are_reported_as_a_gap(int writesBetween, int gaps)
    {
        var backup = new BackedUpCluster(key: new BackupKey("old"u8));
        backup.Count(1, 2);
        backup.Run(seconds: 2);
        backup.Destination.Fails = _ => true;
        backup.Count(1, writesBetween);

        // The node starts from its tables, which are now ahead of the backup.
        backup.Leader.Loop!.Replica!.Tables.RequestFlush();
        backup.Run(seconds: 1);
        backup.Destination.Fails = _ => false;
        RestartWith(backup, new BackupKey("new"u8));
        backup.Run(seconds: 5);

        Assert.Equal(gaps, backup.Status.Gaps.Count);
        Assert.DoesNotContain(backup.Leader.LogLines, line => line.Text.Contains("has no backup", StringComparison.Ordinal));
    }

    [Fact]
    public void A_clock_that_jumps_a_year_ahead_makes_nothing_expire()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 10);
        backup.Leader.Process!.WallClockOffset = TimeSpan.FromDays(365);
        backup.Count(11, 30);
        Assert.True(backup.Survey.Bases.Count(copy => copy.Point.Time > backup.Now) > 1);
        Assert.Equal("1", backup.Restored("n", new() { Revision = 2 }));
    }

    [Fact]
    public void The_timeline_under_an_earlier_key_expires_once_the_new_one_covers_the_retention()
    {
        var backup = new BackedUpCluster(retention: Retention);
        var node = backup.Leader;
        backup.Count(1, 2);
        node.Kill();
        backup.Destination.Key = new BackupKey("new"u8);
        node.Start();
        backup.Run(seconds: 4);
        backup.Count(3, 12);
        Assert.Equal(2, backup.Destination.Reader.Timelines().Count);
        backup.Count(13, 32);
        Assert.Single(backup.Destination.Reader.Timelines());
        backup.AssertRestoresAll();
    }

    [Fact]
    public void A_restored_copy_deletes_neither_the_backup_of_the_original_nor_other_files()
    {
        var original = new BackedUpCluster();
        original.Count(1, 9);
        original.Destination.Objects["lutra-notes.txt"] = [];
        var copy = new BackedUpCluster(retention: Retention, from: original, seed: 2);
        copy.Count(10, 60);
        Assert.Equal("9", copy.Restored("n", new RestoreRequest { Revision = 10 }));
        Assert.Contains("lutra-notes.txt", copy.Destination.Objects.Keys);
    }

    private static void FlipBitOf(BackedUpCluster backup, BaseCopy copy)
    {
        var part = backup.Destination.Objects[backup.Survey.Timeline.Name.Directory + copy.PartName(0)];
        part[part.Length / 2] ^= 1;
    }

    private static void RestartWith(BackedUpCluster backup, BackupKey? key)
    {
        var node = backup.Leader;
        node.Kill();
        backup.Destination.Key = key;
        node.Start();
        Assert.True(backup.Cluster.ElectLeader(TimeSpan.FromMinutes(1)));
    }
}
