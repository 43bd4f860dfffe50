using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Backup;

/// <summary>What the nodes claim about the backup is true after a fault, and known damage can be acknowledged.</summary>
public sealed class BackupStatusTests
{
    [Theory]
    [InlineData("emptied")]
    [InlineData("oldest copy lost")]
    public void History_that_the_destination_has_lost_is_a_gap_for_every_later_writer(string fault)
    {
        var backup = new BackedUpCluster(nodes: 3, adjust: BackedUpCluster.FrequentBases);
        backup.Count(1, 12);
        var oldest = backup.Status.Oldest!.Value;
        var lost = fault == "emptied" ? "/" : backup.Survey.Bases.First().Name;
        Remove(backup, name => name.Contains(lost, StringComparison.Ordinal));
        backup.Run(seconds: 65);
        AssertGap();

        foreach (var node in backup.Cluster.Nodes)
            node.PowerCut();
        backup.Cluster.StartAll();
        Assert.True(backup.Cluster.ElectLeader(Long));
        backup.Run(seconds: 4);
        AssertGap();

        void AssertGap()
        {
            Assert.Equal(new BackupGap(oldest, backup.Survey.Intervals[0].Start.Time), Assert.Single(backup.Status.Gaps));
            backup.AssertRestoresAll();
        }
    }

    [Theory]
    [InlineData("/bases/")]
    [InlineData("/parts/")]
    [InlineData("-00001-3-")]
    public void An_object_that_has_become_empty_is_a_gap_at_the_next_listing(string part)
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 5);
        backup.Destination.Objects[backup.Destination.Objects.Keys.Single(name => name.Contains(part, StringComparison.Ordinal))] = [];
        backup.Run(seconds: 62);
        AssertMadeUpFor(backup);
    }

    [Fact]
    public void A_corrupt_object_that_a_merge_reads_is_a_gap()
    {
        var backup = new BackedUpCluster(adjust: options => options with { Tuning = options.Tuning with { BackupMergeMillis = 10_000 } });
        backup.Count(1, 4);
        foreach (var (_, content) in backup.Destination.Objects.Where(each => each.Key.Contains("-00001-", StringComparison.Ordinal)))
            content[20] ^= 1;
        backup.Count(5, 30);
        backup.Run(seconds: 2);
        AssertMadeUpFor(backup);
    }

    [Theory]
    [InlineData("/bases/")]
    [InlineData("/log/")]
    public void Refused_deletions_stay_reported_while_the_backup_goes_on(string refused)
    {
        var backup = refused == "/bases/"
            ? new BackedUpCluster(retention: TimeSpan.FromSeconds(20))
            : new BackedUpCluster(adjust: options => options with { Tuning = options.Tuning with { BackupMergeMillis = 10_000 } });
        backup.Destination.Changing = (name, isDeletion) =>
        {
            if (isDeletion && name.Contains(refused, StringComparison.Ordinal))
                throw new IOException("denied");
        };
        backup.Count(1, 35);
        for (var number = 36; number <= 60; number++)
        {
            backup.Count(number, number);
            Assert.True(backup.Status is { Failure: "denied", Age.TotalSeconds: <= 2 }, backup.Status.ToString());
        }

        backup.Destination.Changing = (_, _) => { };
        backup.Run(seconds: 12);
        Assert.Null(backup.Status.Failure);
        backup.AssertRestoresAll();
    }

    [Fact]
    public void A_loss_is_no_longer_reported_once_it_would_have_expired()
    {
        var backup = new BackedUpCluster(retention: TimeSpan.FromSeconds(20));
        for (var number = 1; number <= 50; number++)
        {
            backup.Count(number, number);
            Assert.Empty(backup.Status.Gaps);
        }

        backup.Destination.Objects.Clear();
        backup.Count(1, 8);
        Assert.Single(backup.Status.Gaps);
        backup.Count(9, 35);
        Assert.Empty(backup.Status.Gaps);
    }

    [Fact]
    public void No_node_calls_an_emptied_destination_restorable_while_it_takes_no_base_copy()
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Count(1, 3);
        backup.Destination.Objects.Clear();
        backup.Destination.Fails = name => name.Contains("/parts/0", StringComparison.Ordinal);
        backup.Run(seconds: 65);
        Assert.All(backup.Statuses, status => Assert.False(status.IsRestorable, status.ToString()));
    }

    [Fact]
    public void The_backup_of_an_idle_store_ages_on_all_nodes_once_its_destination_is_gone()
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Destination.Fails = _ => true;
        backup.Run(seconds: 150);
        Assert.All(backup.Statuses, status => Assert.True(status is { Failure: not null, Age.TotalSeconds: > 30 }, status.ToString()));

        backup.Destination.Fails = _ => false;
        backup.Run(seconds: 35);
        Assert.All(backup.Statuses, status => Assert.True(status is { Failure: null, Age.TotalSeconds: <= 2 }, status.ToString()));
    }

    [Fact]
    public void An_acknowledgement_on_any_node_outlasts_the_writer_and_hides_no_later_gap()
    {
        var backup = new BackedUpCluster(nodes: 3);
        RollBackWhileWriting();
        Assert.False(Assert.Single(backup.Status.Gaps).IsAcknowledged);
        var follower = backup.Cluster.Nodes.First(node => node != backup.Leader);
        Assert.Equal([1, 0], [follower.Loop!.Replica!.Backup.Acknowledge(), follower.Loop.Replica.Backup.Acknowledge()]);
        backup.Run(seconds: 2);
        Assert.True(Assert.Single(backup.Status.Gaps).IsAcknowledged);

        foreach (var node in backup.Cluster.Nodes)
            backup.Restart(node, settings => settings);
        backup.Run(seconds: 4);
        RollBackWhileWriting();
        Assert.Equal([true, false], backup.Status.Gaps.Select(gap => gap.IsAcknowledged));

        void RollBackWhileWriting()
        {
            backup.Count(1, 2);
            var earlier = backup.Destination.Copy().Objects;
            backup.Count(3, 5);
            Remove(backup, name => !earlier.ContainsKey(name));
            backup.Count(6, 70);
        }
    }

    [Fact]
    public void Acknowledged_damage_lets_verifications_succeed_until_there_is_more()
    {
        var backup = new BackedUpCluster(adjust: VerifiedEvery(TimeSpan.FromSeconds(10)));
        backup.Count(1, 3);
        Corrupt(backup, skipped: 0);
        backup.Run(seconds: 25);
        var verified = backup.Status.Verified;
        Assert.NotNull(backup.Status.VerifyFailure);

        Assert.NotEqual(0, backup.Leader.Loop!.Replica!.Backup.Acknowledge());
        Assert.Null(backup.Status.VerifyFailure);
        backup.Run(seconds: 12);
        Assert.True(backup.Status.VerifyFailure is null && backup.Status.Verified > verified, backup.Status.ToString());

        var name = Corrupt(backup, skipped: 1);
        backup.Run(seconds: 12);
        Assert.Contains(name, backup.Status.VerifyFailure, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damage_is_acknowledged_by_its_code_and_subject_or_by_the_message_of_0_4_0(bool isByMessage)
    {
        var backup = new BackedUpCluster(adjust: VerifiedEvery(TimeSpan.FromSeconds(10)));
        backup.Count(1, 3);
        var location = $"{backup.Destination.Location}/{Corrupt(backup, skipped: 0)}";
        backup.Run(seconds: 25);
        Assert.NotNull(backup.Status.VerifyFailure);

        var id = $"corrupt {location}";
        var message = $"The backup object {location} is corrupt: it is truncated, or is not a backup object.";
        var agreement = backup.Leader.Loop!.Replica!.Backup;
        var acknowledged = AcknowledgedDamage.None.With([BackupFrame.Fingerprint(isByMessage ? message : id)]);
        agreement.Receive(default, new BackupFrame(null, BackupActivity.None, [], null, acknowledged));
        backup.Run(seconds: 2);
        Assert.Null(backup.Status.VerifyFailure);
        Assert.Equal(new[] { message, id }.Select(BackupFrame.Fingerprint), agreement.Acknowledged.Fingerprints);
    }

    [Fact]
    public void An_alias_displaces_no_acknowledgement()
    {
        string[] others = [.. Enumerable.Range(1, AcknowledgedDamage.CountMax - 1).Select(number => $"other {number}")];
        var full = AcknowledgedDamage.None.With(others.Append("message").Select(BackupFrame.Fingerprint)).WithAlias("id", "message");
        Assert.All(others.Append("id"), id => Assert.True(full.Contains(id)));
        Assert.Same(full, full.WithAlias("id", "message").WithAlias("new id", "new message"));
    }

    [Fact]
    public void A_loss_that_a_verification_finds_is_a_gap_at_once()
    {
        var backup = new BackedUpCluster(adjust: VerifiedEvery(TimeSpan.FromSeconds(20)));
        backup.Count(1, 5);
        Remove(backup, name => name.Contains("-00001-3-", StringComparison.Ordinal));
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => backup.Status.VerifyFailure is not null, TimeSpan.FromSeconds(20)));
        Assert.NotEmpty(backup.Status.Gaps);
    }

    [Fact]
    public void Lost_history_stays_acknowledged_while_the_retention_moves_on()
    {
        var backup = new BackedUpCluster(adjust: VerifiedEvery(TimeSpan.FromSeconds(3)), retention: TimeSpan.FromSeconds(60));
        backup.Count(1, 80);
        var newest = backup.Survey.Bases.Last().Name;
        Remove(backup, name => name.Contains("/bases/", StringComparison.Ordinal) && !name.EndsWith(newest, StringComparison.Ordinal));
        backup.Count(81, 98);
        Assert.NotNull(backup.Verify().Shortfall);
        Assert.NotEqual(0, backup.Leader.Loop!.Replica!.Backup.Acknowledge());
        backup.Count(99, 108);
        Assert.True(backup.Status is { VerifyFailure: null, Gaps: [{ IsAcknowledged: true }] }, backup.Status.ToString());
    }

    [Fact]
    public void A_verification_that_cannot_read_reports_no_damage_and_is_repeated_long_before_its_interval()
    {
        var backup = new BackedUpCluster(adjust: VerifiedEvery(TimeSpan.FromMinutes(10)));
        var verified = backup.Status.Verified;
        backup.Destination.Fails = name => name.EndsWith("/00000000", StringComparison.Ordinal);
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => backup.Status.VerifyInterruption is not null, TimeSpan.FromMinutes(11)));
        Assert.Null(backup.Status.VerifyFailure);

        backup.Destination.Fails = _ => false;
        backup.Run(seconds: 32);
        Assert.True(backup.Status.VerifyInterruption is null && backup.Status.Verified > verified, backup.Status.ToString());
    }

    private static void AssertMadeUpFor(BackedUpCluster backup)
    {
        Assert.True(backup.Status is { Gaps: [{ To: not null }], Age.TotalSeconds: <= 2 }, backup.Status.ToString());
        Assert.Contains(backup.LogLines, line => line.Contains("is corrupt", StringComparison.Ordinal));
        backup.AssertRestoresAll();
    }

    private static Func<LutraNodeOptions, LutraNodeOptions> VerifiedEvery(TimeSpan interval) =>
        options => options with { Backup = options.Backup! with { VerifyInterval = interval } };

    private static string Corrupt(BackedUpCluster backup, int skipped)
    {
        var name = backup.Destination.Objects.Keys.Where(each => each.Contains("-00001-", StringComparison.Ordinal)).ElementAt(skipped);
        backup.Destination.Objects[name] = [];
        return name;
    }

    private static void Remove(BackedUpCluster backup, Func<string, bool> isLost)
    {
        foreach (var name in backup.Destination.Objects.Keys.Where(isLost).ToArray())
            backup.Destination.Objects.Remove(name);
    }
}
