using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Store;
using Lutra.Node.Model.Options;
using Lutra.Node.Tests.Backup;
using Lutra.Node.Tests.Cluster;
using Lutra.Node.Tests.Upgrades;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Storage.Bytes;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Maintenance;

/// <summary>Which clusters have the default limits of history. <c>OldClusterTests</c> has the upgraded ones.</summary>
public sealed class DefaultLimitsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_cluster_has_them_on_every_member_unless_it_runs_as_etcd(bool isEtcd)
    {
        var cluster = Started(seed: 1, nodes: 3, options => isEtcd ? options with { Mode = NodeMode.Etcd } : options);
        cluster.MustPut(cluster.Leader!, "key", "value");
        AssertLimits(cluster, areSet: !isEtcd);
    }

    [Fact]
    public void A_cluster_gets_them_although_a_founder_is_away_during_its_first_writes()
    {
        var cluster = new SimulatedCluster(seed: 1, nodes: 3);
        cluster.StartAll();
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => node.Loop?.Replica is not null), Long));
        var away = cluster.Nodes.First(node => node != cluster.Leader);
        away.Kill();
        Assert.True(cluster.ElectLeader(Long));
        cluster.MustPut(cluster.Leader!, "key", "value");
        away.Start();
        AssertLimits(cluster, areSet: true);
    }

    [Fact]
    public void A_restored_cluster_has_them_although_its_source_had_none()
    {
        var source = new BackedUpCluster(adjust: options => options with { Mode = NodeMode.Etcd });
        source.Put("a", "1");
        source.Run(seconds: 2);
        AssertLimits(new BackedUpCluster(from: source, seed: 2).Cluster, areSet: true);
    }

    [Fact]
    public void Only_the_rise_to_level_8_decides()
    {
        var keyspace = EmptyKeyspace.Open();
        Apply(keyspace, new SetFeatureLevelCommand(8));
        Apply(keyspace, new SetFeatureLevelCommand(8) { WithDefaultLimits = true });
        Assert.False(keyspace.HasDefaultLimits);

        keyspace = EmptyKeyspace.Open();
        Apply(keyspace, new SetFeatureLevelCommand(8) { WithDefaultLimits = true });
        Apply(keyspace, new SetFeatureLevelCommand(8));
        Assert.True(keyspace.HasDefaultLimits);
    }

    [Fact]
    public void The_state_has_these_bytes()
    {
        var state = StateRecord.Initial.Restored(jumps: true) with { AwaitsJump = true, CutEarlyMillis = 300 };
        var bytes = new ByteWriter();
        state.Write(bytes);
        Assert.Equal("05" + "0100080000000000" + "00" + "01" + "01" + "ac02" + "0000", Convert.ToHexStringLower(bytes.Written));
        Assert.Equal(state, StateRecord.Read(bytes.WrittenMemory));
        Assert.Equal(StateRecord.Initial with { FeatureLevel = 8, AwaitsJump = true }, state.Restored(jumps: false));
    }

    private static void Apply(KeyspaceStore keyspace, Command command)
    {
        keyspace.Apply(new Entry(keyspace.Applied.Index.Next, new Term(1), EntryKind.Command, CommandCodec.Encode(default, command)), true);
        keyspace.Publish();
    }

    private static void AssertLimits(SimulatedCluster cluster, bool areSet)
    {
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => node.Loop?.Replica?.Keyspace.FeatureLevel >= 8), Long));
        Assert.All(cluster.Nodes.Select(node => node.Loop!.Replica!), replica =>
            Assert.Equal((areSet, areSet), (replica.Keyspace.HasDefaultLimits, replica.Maintenance.History.Limits.AreSet)));
    }
}
