using Lutra.Node.Backup.Format;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Backup;

/// <summary>A cluster that starts empty over a backup with data says so until somebody acknowledges it.</summary>
public sealed class EmptyStartTests
{
    [Fact]
    public void Every_later_writer_reports_it_until_it_is_acknowledged()
    {
        var lost = WithData();
        var timeline = lost.Status.Timeline;
        var empty = new BackedUpCluster(nodes: 3, from: lost, seed: 2, isRestored: false);
        empty.Count(1, 2);
        AssertAllWritersReport(timeline);

        var follower = empty.Cluster.Nodes.First(node => node != empty.Leader);
        Assert.Equal(1, follower.Loop!.Replica!.Backup.Acknowledge());
        empty.Run(seconds: 2);
        AssertAllWritersReport(null);

        void AssertAllWritersReport(string? expected)
        {
            Assert.Equal(expected, empty.Status.StartedEmptyOver);
            foreach (var node in empty.Cluster.Nodes)
                node.PowerCut();
            empty.Cluster.StartAll();
            Assert.True(empty.Cluster.ElectLeader(Long));
            foreach (var node in empty.Cluster.Nodes)
            {
                empty.MakeLeader(node);
                empty.Run(seconds: 4);
                Assert.NotNull(empty.Status.Oldest);
                Assert.Equal(expected, empty.Status.StartedEmptyOver);
            }
        }
    }

    [Fact]
    public void A_restore_is_no_empty_start_even_where_an_earlier_cluster_had_one()
    {
        var empty = new BackedUpCluster(from: WithData(), seed: 2, isRestored: false);
        var own = empty.Status.Timeline!;
        foreach (var name in empty.Destination.Objects.Keys.Where(name => name.Contains($"{own}/", StringComparison.Ordinal)).ToArray())
            empty.Destination.Objects.Remove(name);

        var restored = new BackedUpCluster(nodes: 3, from: empty, seed: 3);
        Assert.True(restored.Status is { Oldest: not null, StartedEmptyOver: null }, restored.Status.ToString());
    }

    [Fact]
    public void A_backup_without_data_is_no_loss()
    {
        var second = new BackedUpCluster(from: new BackedUpCluster(), seed: 2, isRestored: false);
        Assert.True(second.Status is { Oldest: not null, StartedEmptyOver: null }, second.Status.ToString());
    }

    [Fact]
    public void An_upgrade_does_not_report_the_empty_start_of_an_earlier_release()
    {
        var earlier = new BackedUpCluster(from: WithData(), seed: 2, isRestored: false);
        var record = Assert.Single(earlier.Destination.Objects.Keys, name => TimelineName.Of(name) is null);
        Assert.Matches("^started-empty/[0-9a-f]{16}-over-[0-9a-f]{16}-1$", record);
        earlier.Destination.Objects.Remove(record);

        earlier.Restart(earlier.Leader, same => same, isUpgrade: true);
        earlier.Run(seconds: 4);
        Assert.True(earlier.Status is { Oldest: not null, StartedEmptyOver: null }, earlier.Status.ToString());
    }

    private static BackedUpCluster WithData()
    {
        var backup = new BackedUpCluster();
        backup.Count(1, 3);
        return backup;
    }
}
