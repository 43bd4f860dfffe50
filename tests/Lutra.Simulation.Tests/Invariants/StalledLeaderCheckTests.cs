using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Invariants;

namespace Lutra.Simulation.Tests.Invariants;

public sealed class StuckLeadersTests
{
    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, false)]
    [InlineData(0.01, false, true)] // Its clock hardly goes on: it does not come to give up.
    public void D10_a_leader_that_leads_on_with_the_only_stuck_disk_is_seen(double clockRate, bool isShared, bool isSeen)
    {
        var cluster = new SimulatedCluster(1, 3);
        var stuck = new StalledLeaderCheck(cluster, new Supervisor(cluster, RandomScenario.Draw(1) with { Voters = 3 }, []));
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(TimeSpan.FromSeconds(30)));
        var leader = cluster.Leader!;
        leader.Process!.Drift(clockRate);
        foreach (var node in cluster.Nodes)
            node.Disk.Faults.StallSyncs = isShared || node == leader;

        string? found = null;
        for (var look = 0; look < 190 && found is null; look++)
        {
            leader.Requests.Write(new WriteCommand(new PutOperation(Encoding.UTF8.GetBytes("key"), new byte[10])), null, _ => { });
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(100));
            found = stuck.Check();
        }

        Assert.Equal(isSeen, found is not null);
        Assert.Equal(isSeen || isShared, leader.Loop?.Replica?.Raft.Role == RoleName.Leader);
    }
}
