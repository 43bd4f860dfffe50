using Lutra.Node.Replica.Maintenance;

namespace Lutra.Node.Tests.Maintenance;

public sealed class CompactionScheduleTests
{
    [Fact]
    public void A_period_keeps_the_revisions_of_that_period()
    {
        // One revision per minute.
        var done = Run(TimeSpan.FromMinutes(30), revisions: 0, hours: 2);
        Assert.Equal([(30, 100), (60, 130), (90, 160)], done);
    }

    [Fact]
    public void A_long_period_is_compacted_every_hour_after_the_first()
    {
        var done = Run(TimeSpan.FromHours(5), revisions: 0, hours: 9);
        Assert.InRange(done[0].Minute, 300, 312);
        Assert.All(done.Zip(done.Skip(1)), pair => Assert.InRange(pair.Second.Minute - pair.First.Minute, 60, 66));
        Assert.All(done, one => Assert.InRange(one.Minute + 100 - one.UpTo, 300, 306));
    }

    [Fact]
    public void A_revision_count_is_kept_every_five_minutes()
    {
        var done = Run(null, revisions: 20, hours: 1);
        Assert.Equal([(5, 85), (10, 90), (15, 95)], done.Take(3));
    }

    private static List<(int Minute, long UpTo)> Run(TimeSpan? retention, long revisions, int hours)
    {
        var schedule = new CompactionSchedule(retention, revisions);
        var timeline = new RevisionTimeline(retention ?? TimeSpan.MaxValue);
        timeline.Advance(0, 100);
        var done = new List<(int, long)>();
        for (var at = schedule.CheckInterval; at < TimeSpan.FromHours(hours); at += schedule.CheckInterval)
        {
            var minute = (int)at.TotalMinutes;
            if (schedule.NextCompaction(at, minute + 100, timeline.Advance((long)at.TotalMilliseconds, minute + 100)) is > 0 and var upTo)
                done.Add((minute, upTo));
        }

        return done;
    }
}
