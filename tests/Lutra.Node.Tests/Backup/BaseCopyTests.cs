using Lutra.Node.Backup;
using Lutra.Node.Backup.Tools;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Backup;

/// <summary>A base copy counts only once it has been read back, and an operator can ask for a new one.</summary>
public sealed class BaseCopyTests
{
    [Theory]
    [InlineData("/parts/")]
    [InlineData("/bases/")]
    public void A_new_copy_that_the_destination_corrupts_is_never_called_restorable(string kind)
    {
        var backup = new BackedUpCluster();
        var destination = backup.Destination;
        destination.Objects.Clear();
        destination.Fails = name =>
        {
            if (name.Contains(kind, StringComparison.Ordinal) && destination.Objects.TryGetValue(name, out var stored))
                stored.AsSpan(^8).Clear();
            return false;
        };
        backup.Restart(backup.Leader, settings => settings);
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => backup.Statuses.Any(each => each.Failure is not null), Long));
        for (var second = 0; second < 40; second++)
        {
            backup.Run(seconds: 1);
            Assert.False(backup.Status.IsRestorable);
            Assert.Contains("is corrupt", backup.Status.Failure, StringComparison.Ordinal);
        }

        destination.Fails = _ => false;
        backup.Run(seconds: 35);
        Assert.True(backup.Status is { IsRestorable: true, Failure: null }, backup.Status.ToString());
        backup.AssertRestoresAll();
    }

    [Fact]
    public void A_manifest_that_cannot_be_written_does_not_hold_up_expiry()
    {
        var backup = new BackedUpCluster(retention: TimeSpan.FromSeconds(20));
        backup.Count(1, 14);
        var oldest = backup.Survey.Start;
        backup.Destination.Changing = (name, isDeletion) =>
        {
            if (!isDeletion && name.Contains("/bases/", StringComparison.Ordinal))
                throw new IOException("full");
        };
        backup.Count(15, 80);
        Assert.True(backup.Survey.Start?.Index > oldest?.Index);
    }

    [Theory]
    [InlineData("/parts/")]
    [InlineData("-00001-3-")]
    public void A_renewal_makes_the_newest_point_restorable_and_reports_the_damage(string kind)
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Count(1, 5);
        backup.Destination.Objects.Single(each => each.Key.Contains(kind, StringComparison.Ordinal)).Value[20] ^= 1;
        backup.Run(seconds: 70);
        Assert.Null(backup.Verify().Restored);

        new BackupTools(backup.Destination, keyFile: null, default).Renew(timeline: null);
        backup.Run(seconds: 65);
        backup.AssertRestoresAll();
        Assert.True(backup.Status is { Gaps: [{ To: not null }], Failure: null }, backup.Status.ToString());
        Assert.Empty(backup.Survey.Renewals);
    }

    [Fact]
    public void A_request_that_cannot_be_deleted_gives_one_copy_of_an_idle_store()
    {
        var backup = new BackedUpCluster();
        backup.Destination.Changing = (name, isDeletion) =>
        {
            if (isDeletion && name.Contains(Timeline.RenewalPrefix, StringComparison.Ordinal))
                throw new IOException("denied");
        };
        new BackupTools(backup.Destination, keyFile: null, default).Renew(timeline: null);
        backup.Run(seconds: 300);
        Assert.Equal((2, "denied"), (backup.Survey.Bases.Count(), backup.Status.Failure));
        Assert.Empty(backup.Status.Gaps);
        Assert.Empty(backup.Verify().Problems);
    }
}
