using Lutra.Node.Tests.Members;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Two older copies elect a leader before the member with the newest directory starts.</summary>
public sealed class NewerCopyTests
{
    private const string Option = "once with AcceptOlderCopy=true";

    [Theory]
    [InlineData(false, "lutra member replace 3")]
    [InlineData(true, Option)]
    public void The_others_serve_and_restart_while_it_runs_and_it_says_what_to_do(bool isAutomatic, string remedy)
    {
        var (cluster, newest, current) = Restored(isAutomatic, isContradicted: false);
        newest.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        Assert.Contains("replace node 3", LogOf(newest), StringComparison.Ordinal);
        Assert.Contains(remedy, LogOf(newest), StringComparison.Ordinal);
        Assert.Contains(remedy, cluster.Put(newest, "refused", "1")?.Message, StringComparison.Ordinal);

        foreach (var node in current.Keys)
        {
            cluster.MustPut(node, "before", "1");
            node.Kill();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
            node.Start();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
            cluster.MustPut(node, "after", "1");
        }
    }

    [Theory]
    [InlineData(false, "replace this member")]
    [InlineData(true, Option)]
    public void It_stops_and_says_what_to_do_if_the_leader_contradicts_it(bool isAutomatic, string remedy)
    {
        var (cluster, newest, _) = Restored(isAutomatic, isContradicted: true);
        newest.Start();
        var failure = Record.Exception(() => cluster.Scheduler.RunUntil(() => !newest.IsUp, Long)) ?? newest.Failure;
        Assert.Contains(remedy, failure?.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void With_the_option_and_automatic_membership_it_moves_its_data_aside_and_joins(bool isContradicted)
    {
        var (cluster, newest, _) = Restored(isAutomatic: true, isContradicted);
        newest.Configure(options => options with { AcceptOlderCopy = true });

        newest.Start();

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(30));
        cluster.Becomes("1 2 3");
        Assert.Equal(("1", null), (cluster.Get(newest, "earlier"), cluster.Get(newest, "later")));
        Assert.Contains("replaced/identity", newest.Disk.Paths);
    }

    [Fact]
    public void It_keeps_its_writes_if_all_members_restart_with_their_newest_directories()
    {
        var (cluster, newest, current) = Restored(isAutomatic: false, isContradicted: false);
        newest.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        newest.Kill();

        PutBack(current);
        newest.Start();

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(15));
        Assert.All(cluster.Nodes, node => Assert.Equal("1", cluster.Get(node, "later")));
    }

    /// <param name="isContradicted">The copies write so much that no evidence exposes them any more.</param>
    private static (SimulatedCluster Cluster, SimulatedNode Newest, Dictionary<SimulatedNode, SavedDisk> Current) Restored(
        bool isAutomatic, bool isContradicted)
    {
        var cluster = Started(11, 3, options => options with { AutoMembership = isAutomatic });
        var newest = cluster.Nodes[2];
        var copies = WriteAndCopy("earlier");
        var current = WriteAndCopy("later");
        newest.Kill();
        PutBack(copies);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        if (isContradicted)
            WriteAndCopy("other");
        return (cluster, newest, current);

        Dictionary<SimulatedNode, SavedDisk> WriteAndCopy(string key)
        {
            for (var write = 0; write < 20; write++)
                cluster.MustPut(cluster.Leader!, key, "1");
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
            return cluster.Nodes.Take(2).ToDictionary(node => node, node => node.Disk.Save());
        }
    }

    private static void PutBack(Dictionary<SimulatedNode, SavedDisk> disks)
    {
        foreach (var (node, disk) in disks)
        {
            node.PowerCut();
            node.Disk.Restore(disk);
            node.Start();
        }
    }

    private static string LogOf(SimulatedNode node) => string.Join('\n', node.LogLines.Select(line => line.Text));
}
