using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Invariants;

namespace Lutra.Simulation.Tests.Runs;

public sealed class StuckTests
{
    [Fact]
    public void Events_that_bring_no_time_forward_end_the_run()
    {
        var scheduler = new SimulatedScheduler(1);
        void Continue() => scheduler.After(TimeSpan.Zero, Continue);

        Continue();
        var stuck = Assert.Throws<InvalidOperationException>(() => scheduler.RunFor(TimeSpan.FromSeconds(1), eventsMax: 1000));
        Assert.StartsWith("stuck", stuck.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_majority_that_could_commit_and_does_not_is_seen_and_one_that_cannot_is_not()
    {
        var cluster = new SimulatedCluster(1, 3);
        var supervisor = new Supervisor(cluster, RandomScenario.Draw(1) with { Voters = 3 }, []);
        var stuck = new StallCheck(cluster, supervisor, new InvariantChecker(cluster, supervisor, (_, _) => { }));
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(TimeSpan.FromSeconds(30)));

        // All nodes are up and their messages are lost, which no node or link explains.
        cluster.Network.Shuffler = new Simulation.Network.MessageShuffler(new Random(1), loss: 1, duplicate: 0, hold: 0);
        Assert.Contains("1 2 3", Watch(), StringComparison.Ordinal);
        cluster.Nodes[0].Kill();
        cluster.Nodes[1].Pause();
        Assert.Null(Watch());

        string? Watch()
        {
            string? found = null;
            for (var look = 0; look < 2000 && (found = stuck.Check()) is null; look++)
                cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(100));
            return found;
        }
    }
}
