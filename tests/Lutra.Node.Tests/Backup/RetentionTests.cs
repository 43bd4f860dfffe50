using Lutra.Node.Backup;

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
}
