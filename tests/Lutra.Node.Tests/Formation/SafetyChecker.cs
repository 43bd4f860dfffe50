using Lutra.Node.Formation;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Tests.Formation;

/// <summary>
/// The safety rules for nodes that list each other. It counts every cluster that was ever durable. A second cluster may exist only if the
/// first one was stored only on disks that were wiped before any other node knew it, and on fewer than a majority, so that it never had a
/// leader.
/// </summary>
internal sealed class SafetyChecker
{
    private readonly SortedDictionary<NodeId, ClusterProposal> begun = [];
    private readonly SortedDictionary<NodeId, Ballot> ballots = [];

    /// <summary>All clusters that were ever created, on any disk.</summary>
    public IReadOnlyList<ClusterId> ClustersEver => [.. begun.Values.Select(proposal => proposal.Cluster).Distinct()];

    public void Check(IReadOnlyList<ModelNode> nodes)
    {
        foreach (var node in nodes)
        {
            var disk = node.OnDisk;
            CheckMovesOn(disk.Node, disk.Formation);
            if (node.Process?.Outcome is ClusterFound found)
            {
                var record = Assert.IsType<Begun>(disk.Formation);
                Assert.Equal(record.ClusterProposal.Cluster, found.Cluster);
                Assert.True(found.Initial.IsVoter(disk.Node), "A node never takes part in a cluster that does not name it.");
            }
            else if (node.Process is { } process && process.Stage == FormationStage.Begun)
                Assert.IsType<Begun>(disk.Formation);
        }
        CheckOneCluster(nodes);
    }

    private void CheckMovesOn(NodeId node, FormationRecord record)
    {
        if (begun.TryGetValue(node, out var before))
            Assert.True(record is Begun still && still.ClusterProposal.Cluster == before.Cluster, "What has begun stays.");
        else if (record is Begun now)
            begun.Add(node, now.ClusterProposal);
        else if (record is Proposed { ClusterProposal.Ballot: var ballot })
        {
            Assert.True(!ballots.TryGetValue(node, out var older) || older <= ballot, "Drafts are given up for newer ones only.");
            ballots[node] = ballot;
        }
        else
            Assert.False(ballots.ContainsKey(node), "A promise is not forgotten.");
    }

    private void CheckOneCluster(IReadOnlyList<ModelNode> nodes)
    {
        var alive = nodes.Select(node => node.OnDisk.Node).ToHashSet();
        foreach (var cluster in begun.GroupBy(pair => pair.Value.Cluster))
        {
            var initial = cluster.First().Value.Configuration;
            Assert.All(cluster, pair => Assert.Equal<Member>(initial.Members, pair.Value.Configuration.Members));
            Assert.All(cluster, pair => Assert.True(initial.IsVoter(pair.Key)));
        }
        var lasting = begun.Where(pair => alive.Contains(pair.Key)).Select(pair => pair.Value.Cluster).Distinct().ToList();
        Assert.True(lasting.Count <= 1, "Two clusters have begun.");
        foreach (var other in begun.Values.Where(proposal => lasting.Count == 1 && proposal.Cluster != lasting[0]))
        {
            var begunThere = begun.Count(pair => pair.Value.Cluster == other.Cluster);
            Assert.True(2 * begunThere <= other.Configuration.Members.Length, "A cluster that a majority had begun was followed by another.");
        }
    }
}
