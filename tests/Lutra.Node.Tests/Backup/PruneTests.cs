using Lutra.Node.Backup;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Backup.Writing;
using Lutra.Simulation.Backup;

namespace Lutra.Node.Tests.Backup;

/// <summary>What the retention promises, and how a destination gets room again.</summary>
public sealed class PruneTests
{
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(15)]
    [InlineData(50)]
    public void Verification_reports_that_the_oldest_base_copy_and_its_log_are_gone(int writes)
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, writes);
        Assert.Empty(backup.Verify().Problems);

        // Only the newest base copy stays, so that the lost points are still within the retention six seconds later.
        new Expiry(SurveyOf(backup.Destination), TimeSpan.Zero, idleWriter: null).Delete(_ => { });
        Assert.StartsWith("The retention promises every point since", Assert.Single(backup.Verify().Problems), StringComparison.Ordinal);
        backup.Count(1, 6);
        Assert.Single(backup.Verify().Problems);
        backup.Count(1, 20);
        Assert.Empty(backup.Verify().Problems);
    }

    [Fact]
    public void A_clock_that_goes_back_does_not_make_expired_points_look_lost()
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, 5);
        var first = backup.Survey.Timeline.FindPromise()!.Value;
        backup.Count(6, 40);
        backup.Leader.Process!.WallClockOffset = TimeSpan.FromHours(-1);
        backup.Count(41, 42);
        Assert.Empty(backup.Verify().Problems);

        // As if the leader had crashed before it recorded its deletions.
        SurveyOf(backup.Destination).Timeline.Put(first);
        Assert.Empty(backup.Verify().Problems);
    }

    [Fact]
    public void A_longer_retention_promises_nothing_that_had_expired_before()
    {
        var backup = new BackedUpCluster(retention: Retention);
        backup.Count(1, 40);
        backup.Restart(backup.Leader, settings => settings with { Retention = TimeSpan.FromHours(1) });
        backup.Count(41, 50);

        Assert.Empty(backup.Status.Gaps);
        Assert.Equal(TimeSpan.FromHours(1), backup.Survey.Timeline.FindPromise()?.Retention);
        Assert.Empty(backup.Verify().Problems);
    }

    [Fact]
    public void A_timeline_without_a_promise_is_compared_with_a_given_retention()
    {
        var backup = new BackedUpCluster(retention: Retention);
        foreach (var (writes, problems) in new[] { (10, 0), (40, 1) })
        {
            backup.Count(1, writes);
            var copy = backup.Destination.Copy();
            copy.Objects.Remove(copy.Objects.Keys.Single(name => name.Contains("/retention/", StringComparison.Ordinal)));
            Assert.Equal([0, 0, problems], new TimeSpan?[] { null, Retention, 2 * Retention }.Select(retention =>
                Verification.Run(SurveyOf(copy), SimulatedDestination.Scratch(), new Random(1), retention).Problems.Count));
            Assert.Throws<BackupException>(() => Pruning.Run(SurveyOf(copy), retention: null, deletes: false));
        }
    }

    [Fact]
    public void Pruning_deletes_exactly_what_it_announced_and_the_cluster_goes_on()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 30);
        var before = backup.Destination.Copy().Objects;
        Assert.Equal(0, Pruning.Run(SurveyOf(backup.Destination), retention: null, deletes: true).Objects);
        var announced = Pruning.Run(SurveyOf(backup.Destination), TimeSpan.FromSeconds(10), deletes: false);
        Assert.Equal(before.Keys, backup.Destination.Objects.Keys);

        Pruning.Run(SurveyOf(backup.Destination), TimeSpan.FromSeconds(10), deletes: true);
        var deleted = before.ExceptBy(backup.Destination.Objects.Keys, each => each.Key)
            .Where(each => !each.Key.Contains("/retention/", StringComparison.Ordinal)).ToArray();
        Assert.Equal((deleted.Length, deleted.Sum(each => each.Value.Length)), ((int)announced.Objects, (int)announced.SizeBytes));
        Assert.Equal(announced.Expiry.Oldest, backup.Survey.Bases.First());
        Assert.Equal("21", backup.Restored("n", new() { Time = backup.Now.AddSeconds(-9.5) }));
        Assert.Contains("cannot be restored", backup.Refusal(new() { Revision = 2 }), StringComparison.Ordinal);

        for (var number = 31; number <= 45; number++)
        {
            backup.Count(number, number);
            Assert.Empty(backup.Status.Gaps);
        }

        Assert.Equal(announced.Expiry.Oldest?.Point.Time, backup.Status.Oldest);
        Assert.Empty(backup.Verify().Problems);
    }

    [Theory]
    [InlineData("full")]
    [InlineData("interrupted")]
    public void What_pruning_has_deleted_is_no_loss_even_if_it_met_a_fault(string fault)
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 30);
        var (destination, objects, isDeletion) = (backup.Destination, backup.Destination.Objects.Count, true);
        destination.Changing = (_, deletes) => isDeletion = deletes;
        destination.Fails = name => fault == "full"
            ? !isDeletion && destination.Objects.Count >= objects
            : destination.Objects.Count < objects && name.Contains("/parts/", StringComparison.Ordinal);
        var failure = Record.Exception(() => Pruning.Run(SurveyOf(destination), TimeSpan.FromSeconds(10), deletes: true));
        Assert.Equal(fault == "full", failure is null);

        destination.Fails = _ => false;
        Assert.Empty(backup.Verify().Problems);
        backup.Run(seconds: 65);
        Assert.Empty(backup.Status.Gaps);
    }

    [Theory]
    [InlineData("emptied")]
    [InlineData("oldest part lost")]
    public void Neither_the_writer_nor_pruning_makes_lost_points_look_expired(string fault)
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 12);
        var lost = fault == "emptied" ? "/" : backup.Survey.Bases.First().PartName(0);
        foreach (var name in backup.Destination.Objects.Keys.Where(name => name.Contains(lost, StringComparison.Ordinal)).ToArray())
            backup.Destination.Objects.Remove(name);
        if (fault != "emptied")
            Pruning.Run(SurveyOf(backup.Destination), retention: null, deletes: true);
        backup.Run(seconds: 130);

        Assert.Single(backup.Status.Gaps);
        Assert.NotNull(backup.Verify().Shortfall);
    }

    [Fact]
    public void Pruning_deletes_nothing_if_the_oldest_copy_that_it_would_keep_is_corrupt()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 30);
        var (survey, objects) = (SurveyOf(backup.Destination), backup.Destination.Objects.Count);
        var oldest = Pruning.Run(survey, TimeSpan.FromSeconds(10), deletes: false).Expiry.Oldest!.Value;
        backup.Destination.Objects[survey.Timeline.Name.Directory + oldest.PartName(0)] = [];

        Assert.Throws<BackupDamageException>(() => Pruning.Run(survey, TimeSpan.FromSeconds(10), deletes: true));
        Assert.Equal(objects, backup.Destination.Objects.Count);
    }

    [Theory]
    [CheckTier]
    [InlineData(25)] // The least that always has room for a second base copy.
    [InlineData(26)]
    [InlineData(27)]
    [InlineData(28)]
    [InlineData(29)]
    public void A_destination_that_the_backup_has_filled_recovers_without_breaking_the_retention(int objectsMax)
    {
        var backup = new BackedUpCluster(retention: 2 * Retention);
        var (destination, puts) = (backup.Destination, backup.Destination.Requests.Puts);
        destination.Fails = _ => puts != (puts = destination.Requests.Puts) && destination.Objects.Count >= objectsMax;
        var oldest = backup.Survey.Bases.First().Point.Time;
        backup.Count(1, 30);
        Assert.NotNull(backup.Status.Failure);

        for (var second = 0; backup.Status is not { Failure: null, Age.TotalSeconds: <= 2 }; second++)
        {
            Assert.InRange(second, 0, 60);
            backup.Run(seconds: 1);
            Assert.InRange(backup.Survey.Start!.Value.Time, oldest, new[] { oldest, backup.Now - (2 * Retention) }.Max());
            Assert.Null(backup.Verify().Shortfall);
        }

        backup.AssertRestoresAll();
    }

    private static Survey SurveyOf(SimulatedDestination destination) =>
        new(new Archive(destination, null, new Random(1), default)[destination.Reader.Timelines()[0]]);
}
