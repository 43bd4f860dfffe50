using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Peers.Messages;
using Lutra.Simulation.Backup;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Backup;

/// <summary>Destination, key and retention belong to the cluster: one node cannot spoil the backup, and a change leaves no gap.</summary>
public sealed class ClusterSettingsTests
{
    private static readonly BackupKey Key = new("a key"u8);

    [Theory]
    [InlineData("none")]
    [InlineData("no key")]
    [InlineData("key")]
    [InlineData("destination")]
    [InlineData("retention")]
    public void A_leader_with_other_settings_leaves_the_destination_alone_and_a_follower_writes_the_backup(string difference)
    {
        var backup = new BackedUpCluster(nodes: 3, adjust: With(settings => settings with { KeyFile = "a key" }));
        var (odd, other) = (backup.Leader, new SimulatedDestination { Location = "other" });
        backup.Count(1, 2);
        backup.Restart(odd, settings => difference switch
        {
            "none" => null,
            "no key" => settings with { KeyFile = null },
            "key" => settings with { KeyFile = "another key" },
            "destination" => settings with { Destination = other, KeyFile = null },
            _ => settings with { Retention = TimeSpan.FromSeconds(1) },
        });
        backup.MakeLeader(odd);
        HashSet<string?> writers = [];
        backup.Destination.Changing = (_, _) => writers.Add(backup.Destination.Caller);
        backup.Count(3, 10);
        backup.Run(seconds: 2);

        Assert.NotEqual(odd.Label, Assert.Single(writers));
        Assert.Empty(other.Objects);
        Assert.True(odd.Backup?.Running!.Status is null or { SettingsDiffer: true, IsWriter: false });
        var status = Assert.Single(backup.Statuses, each => each.IsWriter);
        Assert.True(status is { SettingsDiffer: false, Failure: null, Gaps: [], Age.TotalSeconds: <= 2 }, status.ToString());
        Assert.Equal(backup.Survey.Timeline.Name.ToString(), status.Timeline);
        backup.Destination.Key = Key;
        backup.AssertRestoresAll();
        Assert.Equal("1", backup.Restored("n", new() { Revision = 2 }));
    }

    [Fact]
    public void Only_a_retention_that_a_majority_has_deletes()
    {
        var backup = new BackedUpCluster(nodes: 3);
        var nodes = backup.Cluster.Nodes;
        backup.Count(1, 2);
        backup.Restart(nodes[0], settings => settings with { Retention = TimeSpan.FromSeconds(4) });
        backup.MakeLeader(nodes[0]);
        nodes[1].Kill();
        backup.Count(3, 20);
        Assert.Equal("1", backup.Restored("n", new() { Revision = 2 }));

        backup.Restart(nodes[1], settings => settings with { Retention = TimeSpan.FromSeconds(4) });
        backup.Count(21, 30);
        Assert.Equal("1", backup.Restored("n", new() { Revision = 2 }));
        backup.Run(seconds: 185);
        Assert.Contains("cannot be restored", backup.Refusal(new() { Revision = 2 }), StringComparison.Ordinal);
        Assert.Empty(backup.Status.Gaps);
    }

    [Theory]
    [InlineData(1, "key", 1)]
    [InlineData(1, "destination", 2)]
    [InlineData(2, "key", 3)]
    [InlineData(3, "key", 4)]
    [InlineData(3, "key", 5)]
    [InlineData(3, "destination", 6)]
    [InlineData(5, "destination", 7)]
    [InlineData(1, "key", 8, true)]
    [InlineData(1, "destination", 9, true)]
    public void After_a_rolling_restart_under_load_every_revision_can_be_restored_with_the_old_or_the_new_settings(
        int nodes, string changed, ulong seed, bool isUpgrade = false)
    {
        var backup = new BackedUpCluster(nodes, key: Key, seed: seed);
        var after = changed == "key" ? backup.Destination : new SimulatedDestination { Location = "other" };
        var isWriting = true;
        Write();

        // With an odd seed the nodes start from tables, and otherwise from their logs alone.
        foreach (var node in backup.Cluster.Nodes.Where(_ => seed % 2 == 1))
            node.Loop!.Replica!.Tables.RequestFlush();
        backup.Run(seconds: 2);
        foreach (var node in backup.Cluster.Nodes)
            backup.Restart(node, settings => settings with { Destination = after, KeyFile = "new key" }, isUpgrade);
        backup.Run(seconds: 3);
        isWriting = false;
        backup.Run(seconds: 3);

        var (old, current) = (SurveyOf(backup.Destination, Key), SurveyOf(after, new BackupKey("new key"u8)));
        var (first, second) = (Assert.Single(old.Intervals), Assert.Single(current.Intervals));
        Assert.InRange(second.Start.Revision, 1, first.End.Revision);
        Assert.Equal(backup.Leader.Loop!.Replica!.Keyspace.Revision.Value, second.End.Revision);
        Assert.All([old, current], each => Assert.Empty(Verification.Run(each, SimulatedDestination.Scratch(), new Random(1)).Problems));
        using var replay = Replay.Run(RestorePlanner.PlanNewest(current), SimulatedDestination.Scratch());
        Assert.Equal(backup.Hash, BackedUpCluster.HashOf(replay));
        Assert.True(backup.Status is { IsWriter: true, Gaps: [], Failure: null, Oldest.Year: > 1970 }, backup.Status.ToString());
        Assert.Single(backup.Statuses, status => status.IsWriter);

        // An upgraded node cannot tell a new destination from one that has been emptied.
        var warns = backup.LogLines.Any(line => line.Contains("has no backup", StringComparison.Ordinal));
        Assert.Equal(isUpgrade && changed == "destination", warns);

        void Write() => backup.Cluster.Scheduler.After(TimeSpan.FromMilliseconds(50), () =>
        {
            if (!isWriting)
                return;
            var put = new PutOperation(Bytes("k"), Bytes("v"));
            backup.Cluster.Leader?.Requests.Write(new Keyspace.Commands.WriteCommand(put), null, _ => { });
            Write();
        });
    }

    [Fact]
    public void The_earlier_backup_goes_on_while_the_new_destination_fails()
    {
        var backup = new BackedUpCluster(nodes: 3);
        var broken = new SimulatedDestination { Location = "other", Fails = _ => true };
        foreach (var node in backup.Cluster.Nodes.Take(2))
            backup.Restart(node, settings => settings with { Destination = broken });
        backup.Count(1, 20);
        backup.Run(seconds: 2);
        backup.AssertRestoresAll();

        broken.Fails = _ => false;
        backup.Count(21, 25);
        Assert.False(backup.Cluster.Nodes[2].Backup!.Running!.Status.IsWriter);
        Assert.InRange(SurveyOf(broken, key: null).Intervals[0].Start.Revision, 1, backup.Survey.End!.Value.Revision);
    }

    [Fact]
    public void A_follower_continues_the_backup_while_the_leader_cannot_reach_the_destination()
    {
        var backup = new BackedUpCluster(nodes: 3);
        backup.Destination.UnreachableFrom.Add(backup.Leader.Label);
        backup.Count(1, 15);
        backup.Run(seconds: 2);
        backup.AssertRestoresAll();
        Assert.NotNull(backup.Status.Failure);

        backup.Destination.UnreachableFrom.Clear();
        backup.Count(16, 20);
        Assert.True(backup.Status is { IsWriter: true, Failure: null }, backup.Status.ToString());
        Assert.Single(backup.Statuses, status => status.IsWriter);
        Assert.Single(backup.Survey.Intervals);
    }

    [Fact]
    public void A_leader_whose_destination_is_another_store_of_the_same_name_leaves_the_backup_to_a_follower()
    {
        var backup = new BackedUpCluster(nodes: 3);
        var (odd, other) = (backup.Leader, new SimulatedDestination());
        backup.Count(1, 2);
        backup.Restart(odd, settings => settings with { Destination = other });
        backup.MakeLeader(odd);
        backup.Count(3, 10);
        backup.Run(seconds: 2);

        Assert.Empty(other.Objects);
        Assert.True(backup.Status is { IsWriter: false, IsRestorable: false }, backup.Status.ToString());
        backup.AssertRestoresAll();
    }

    [Fact]
    public void Outdated_settings_that_have_overtaken_the_current_ones_are_corrected()
    {
        var backup = new BackedUpCluster(nodes: 3);
        var agreement = backup.Leader.Loop!.Replica!.Backup;
        var outdated = new BackupFrame(
            agreement.Settings! with { RetentionMillis = 1 }, BackupActivity.None, [], null, agreement.Acknowledged);
        foreach (var follower in backup.Cluster.Nodes.Where(node => node != backup.Leader))
            agreement.Receive(follower.Loop!.Replica!.Raft.Id, outdated);
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => backup.Status.SettingsDiffer, Long));
        Assert.True(backup.Cluster.Scheduler.RunUntil(() => !backup.Status.SettingsDiffer, Long));
    }

    [Fact]
    public void A_node_without_the_key_writes_no_plaintext_to_a_destination_that_was_emptied()
    {
        var backup = new BackedUpCluster(adjust: With(settings => settings with { KeyFile = "a key" }));
        backup.Restart(backup.Leader, settings => settings with { KeyFile = null });
        backup.Destination.Objects.Clear();
        backup.Count(1, 5);
        Assert.Empty(backup.Destination.Objects);
        Assert.Contains($"encrypted with the key {Key.Id}", backup.Status.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void An_exact_copy_that_continues_the_timeline_of_an_idle_node_corrupts_neither_history()
    {
        var original = new BackedUpCluster();
        var copy = new BackedUpCluster();
        copy.Restart(copy.Leader, settings => settings with { Destination = original.Destination });
        copy.Count(1, 3);
        original.Destination.AppliedMax = 0;
        original.Run(seconds: 10);
        original.Put("n", "original");
        original.Run(seconds: 4);
        copy.Count(4, 5);
        copy.Run(seconds: 65);

        var reader = original.Destination.Reader;
        Assert.All(
            reader.Timelines(),
            name => Assert.Empty(Verification.Run(new Survey(reader[name]), SimulatedDestination.Scratch(), new Random(1)).Problems));
        Assert.Equal("original", original.Restored("n", new() { Timeline = original.Status.Timeline }));
        Assert.Equal("5", original.Restored("n", new() { Timeline = copy.Status.Timeline }));
        Assert.Equal([copy.Status.Timeline!], original.Status.OtherTimelines);
        Assert.Equal([original.Status.Timeline!], copy.Status.OtherTimelines);

        // Each keeps its timeline over a restart.
        copy.Restart(copy.Leader, settings => settings);
        copy.Count(6, 8);
        Assert.Equal(2, original.Destination.Reader.Timelines().Count);
    }

    [Fact]
    public void The_timeline_of_a_copy_does_not_pass_for_the_successor_of_an_idle_cluster_that_has_seen_it()
    {
        var original = new BackedUpCluster();
        original.Count(1, 3);
        original.Run(seconds: 10);
        var copy = new BackedUpCluster();
        copy.Run(seconds: 20);
        copy.Count(4, 4);
        copy.Restart(copy.Leader, settings => settings with { Destination = original.Destination });
        original.Destination.AppliedMax = 0;
        copy.Count(5, 10);
        copy.Run(seconds: 2);
        Assert.Equal("10", original.Restored("n"));

        original.Destination.AppliedMax = 0;
        original.Run(seconds: 55);
        Assert.Single(original.Status.OtherTimelines);
        Assert.Contains("Choose one with --timeline", original.Refusal(), StringComparison.Ordinal);
    }

    private static Func<LutraNodeOptions, LutraNodeOptions> With(Func<BackupOptions, BackupOptions> change) =>
        options => options with { Backup = change(options.Backup!) };

    private static Survey SurveyOf(SimulatedDestination destination, BackupKey? key)
    {
        var archive = new Archive(destination.Copy(), key, new Random(0), default);
        return new Survey(archive[Assert.Single(archive.Timelines(), name => name.KeyId == key?.Id)]);
    }
}
