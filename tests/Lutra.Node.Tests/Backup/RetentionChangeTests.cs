using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;

namespace Lutra.Node.Tests.Backup;

/// <summary>A cluster can shorten its retention, but a copy of it cannot.</summary>
public sealed class RetentionChangeTests
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(8);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_shorter_retention_takes_effect_after_three_minutes_even_in_a_full_destination(bool isFull)
    {
        var backup = WithHistory();
        var (destination, oldest) = (backup.Destination, backup.Survey.Start);
        Shorten(backup, destination);
        var (puts, objects) = (destination.Requests.Puts, destination.Objects.Count);
        destination.Fails = _ => isFull && puts != (puts = destination.Requests.Puts) && destination.Objects.Count >= objects;
        backup.Run(seconds: 170);
        Assert.Equal((oldest, BackupOptions.RetentionDefault), (backup.Survey.Start, backup.Survey.Timeline.FindPromise()?.Retention));

        backup.Run(seconds: 60);
        Assert.True(backup.Survey.Start?.Index > oldest?.Index);
        Assert.Equal(Short, RetentionPromise.Parse(Assert.Single(backup.Survey.Timeline.List(RetentionPromise.Directory)).Name)?.Retention);
        Assert.Empty(backup.Status.Gaps);
        Assert.Empty(backup.Verify().Problems);
    }

    [Theory]
    [CheckTier]
    [InlineData(false)]
    [InlineData(true)]
    public void An_exact_copy_of_an_idle_cluster_deletes_nothing_that_the_original_retains(bool hasOriginalRestarted)
    {
        var (original, copy) = (WithHistory(), WithHistory());
        var (destination, name) = (original.Destination, original.Survey.Timeline.Name);

        // After a restart of both, their logs are still the same, so neither begins another timeline.
        if (hasOriginalRestarted)
            original.Restart(original.Leader, settings => settings);
        Shorten(copy, destination);
        RunBoth(original, copy, seconds: 600);

        Assert.Equal(hasOriginalRestarted ? 1 : 2, destination.Reader.Timelines().Count);
        Assert.Equal("1", original.Restored("n", new() { Timeline = $"{name}", Revision = 2 }));
        Assert.Equal(BackupOptions.RetentionDefault, destination.Reader[name].FindPromise()?.Retention);
        Assert.Single(copy.LogLines, line => line.Contains("keeps its longer retention", StringComparison.Ordinal));
        var warning = hasOriginalRestarted ? "wants to shorten the retention" : "does a clone run elsewhere";
        Assert.Single(original.LogLines, line => line.Contains(warning, StringComparison.Ordinal));
    }

    [Fact]
    public void A_later_timeline_holds_a_shorter_retention_back_until_it_is_acknowledged()
    {
        var backup = WithHistory();
        var (name, oldest) = (backup.Survey.Timeline.Name, backup.Survey.Start);
        backup.Destination.Objects[$"{(name with { Branch = 2 }).Directory}verified/1"] = [];
        Shorten(backup, backup.Destination);
        backup.Run(seconds: 200);
        Assert.Equal(oldest, new Survey(backup.Destination.Reader[name]).Start);

        Assert.Equal(1, backup.Leader.Loop!.Replica!.Backup.Acknowledge());
        backup.Run(seconds: 5);
        Assert.True(new Survey(backup.Destination.Reader[name]).Start?.Index > oldest?.Index);
    }

    private static BackedUpCluster WithHistory()
    {
        var backup = new BackedUpCluster(adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 20);
        backup.Run(seconds: 10);
        return backup;
    }

    private static void Shorten(BackedUpCluster backup, IBackupDestination destination) =>
        backup.Restart(backup.Leader, settings => settings with { Destination = destination, Retention = Short });

    private static void RunBoth(BackedUpCluster original, BackedUpCluster copy, int seconds)
    {
        for (var second = 0; second < 2 * seconds; second++)
        {
            original.Destination.AppliedMax = 0;
            (second % 2 == 0 ? copy : original).Run(seconds: 1);
        }
    }
}
