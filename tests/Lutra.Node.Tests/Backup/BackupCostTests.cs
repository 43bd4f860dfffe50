using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Tools;

namespace Lutra.Node.Tests.Backup;

/// <summary>Objects and requests with the default settings. The growth of an hour, or of a day in the full tier, gives a week's.</summary>
public sealed class BackupCostTests
{
    private static readonly TimeSpan Week = TimeSpan.FromDays(7);

    [Theory]
    [CheckTier]
    [InlineData(1)]
    [InlineData(6)]
    [InlineData(200)]
    public void A_week_of_steady_writes_is_under_5000_objects(int everySeconds)
    {
        var (backup, period) = (new BackedUpCluster(), Tier.Pick(TimeSpan.FromHours(1), full: TimeSpan.FromHours(25)));
        Write(backup, everySeconds, TimeSpan.FromMinutes(15));
        var before = Settled(backup);
        var first = Write(backup, everySeconds, period);

        var (settled, all) = (Settled(backup), backup.Destination.Objects.Count);
        var inWeek = ((settled - before) * (Week / period)) + all - settled;
        TestContext.Current.TestOutputHelper?.WriteLine($"{all} objects after {period}; {inWeek:0} in a week.");
        Assert.InRange(inWeek, 100, 5000);
        Assert.Equal("0", backup.Restored("n", new() { Time = first }));
        backup.AssertRestoresAll();
    }

    [Fact]
    [CheckTier]
    public void One_write_every_two_seconds_takes_little_more_than_one_request_and_is_restorable_within_two_seconds()
    {
        var backup = new BackedUpCluster(nodes: 3);
        Write(backup, everySeconds: 2, TimeSpan.FromMinutes(11));
        var before = backup.Destination.Requests;
        const int Writes = 600;
        for (var write = 0; write < Writes; write++)
        {
            var revision = backup.Put("n", "1");
            backup.Run(seconds: 2);
            var archive = backup.Destination.Reader;
            Assert.Equal(revision, archive[archive.Timelines()[0]].FindHead(near: 0)?.End.Revision);
        }

        var (puts, gets, lists, deletes) = backup.Destination.Requests;
        (puts, gets, lists, deletes) = (puts - before.Puts, gets - before.Gets, lists - before.Lists, deletes - before.Deletes);
        TestContext.Current.TestOutputHelper?.WriteLine($"{Writes} writes: {puts} PUT, {gets} GET, {lists} LIST, {deletes} DELETE.");
        Assert.InRange(puts, Writes, Writes + 10);
        Assert.InRange(gets + deletes, 1, 25);
        Assert.InRange(lists, 1, Writes * 36 / 100);
    }

    [Theory]
    [CheckTier]
    [InlineData(0.05, 12)]
    [InlineData(2, 27)]
    [InlineData(12.4, 27)]
    [InlineData(24.7, 27)]
    public void Nodes_that_seldom_list_the_log_never_call_a_healthy_backup_old(double everySeconds, int ageSecondsMax)
    {
        var backup = new BackedUpCluster(nodes: 3);
        for (var write = 0; write < Math.Max(30, 60 / everySeconds); write++)
        {
            backup.Put("n", "1");
            for (var left = everySeconds; left > 0; left--)
            {
                backup.Run(Math.Min(left, 1));
                Assert.All(backup.Statuses, status => Assert.InRange(status.Age.TotalSeconds, 0, ageSecondsMax + 1));
            }
        }
    }

    [Fact]
    public void A_new_leader_does_not_make_the_backup_of_an_idle_cluster_look_old()
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Put("n", "1");
        for (var change = 0; change < 6; change++)
        {
            backup.Run(60);
            backup.MakeLeader(backup.Cluster.Nodes.First(node => node != backup.Leader));
            for (var second = 0; second < 40; second++)
            {
                Assert.All(backup.Statuses, status => Assert.InRange(status.Age.TotalSeconds, 0, 28));
                backup.Run(1);
            }
        }
    }

    [Fact]
    public void Waiting_for_the_end_of_the_log_lists_only_that_end()
    {
        var backup = new BackedUpCluster();
        var tools = new BackupTools(backup.Destination, keyFile: null, default);
        backup.Count(1, 3);
        var known = tools.FindHead(timeline: null, known: null);
        Assert.Equal(backup.Survey.LogEnd, known?.End);

        backup.Count(4, 5);
        backup.Destination.Fails = prefix => !prefix.EndsWith("/log/", StringComparison.Ordinal) && prefix != TimelineName.DirectoryPrefix;
        Assert.Equal(backup.Survey.LogEnd, tools.FindHead(timeline: null, known)?.End);
    }

    /// <summary>The objects that are too old to wait for a merge.</summary>
    private static int Settled(BackedUpCluster backup) => backup.Destination.Objects.Count
        - backup.Survey.Timeline.Log().Count(log => log.End.Time > backup.Now.AddMinutes(-14));

    /// <returns>A moment after the first write.</returns>
    private static DateTimeOffset Write(BackedUpCluster backup, int everySeconds, TimeSpan period)
    {
        var start = backup.Now;
        for (var number = 0; backup.Now < start + period; number++)
        {
            backup.Put("n", $"{number}");
            backup.Run(everySeconds);
        }

        return start.AddMilliseconds(500);
    }
}
