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
    public void The_timeline_before_a_restore_expires_once_the_new_one_covers_the_retention()
    {
        var first = new BackedUpCluster();
        first.Count(1, 2);
        var second = new BackedUpCluster(retention: Retention, from: first, seed: 2);
        second.Count(3, 12);
        Assert.Equal(2, second.Destination.Reader.Timelines().Count);
        second.Count(13, 32);
        Assert.Single(second.Destination.Reader.Timelines());
        second.AssertRestoresAll();
    }

    [Fact]
    public void A_new_cluster_deletes_neither_the_backup_of_a_lost_one_nor_other_files()
    {
        var lost = new BackedUpCluster();
        lost.Count(1, 9);
        var backup = new BackupOptions(lost.Destination) { Retention = Retention };
        lost.Destination.AppliedMax = 0;
        var fresh = new BackedUpCluster(adjust: options => options with { Backup = backup }, seed: 2);
        lost.Destination.Objects["lutra-notes.txt"] = [];
        fresh.Run(seconds: 30);
        fresh.Count(1, 2);
        fresh.Run(seconds: 60);
        Assert.Equal(2, lost.Destination.Reader.Timelines().Count);
        Assert.Equal("9", lost.Restored("n", new RestoreRequest { Revision = 10 }));
        Assert.Contains("lutra-notes.txt", lost.Destination.Objects.Keys);
    }
}
