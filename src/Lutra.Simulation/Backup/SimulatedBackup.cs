using Lutra.Node.Backup;
using Lutra.Node.Loop;
using Lutra.Simulation.Scheduling;

namespace Lutra.Simulation.Backup;

/// <summary>Runs the production code of a node's backup on the timers of its process, instead of on threads.</summary>
internal sealed class SimulatedBackup
{
    private readonly SimulatedProcess process;
    private readonly NodeLoop loop;
    private readonly SimulatedDestination destination;

    public SimulatedBackup(SimulatedProcess process, NodeLoop loop, NodeContext node, LutraNodeOptions options, Random random)
    {
        (this.process, this.loop, destination) = (process, loop, (SimulatedDestination)options.Backup!.Destination);
        Repeat(() => Open()?.ShipLog());
        Repeat(() => Open()?.Maintain());

        ContinuousBackup? Open() => loop.Replica is not { } replica ? null : Running ??= new ContinuousBackup(
            new BackupContext(replica, options, node.Clock, CatchUp, node.Tell, default),
            () => new Archive(destination, destination.Key, random, default),
            timeline => Verification.Run(new Survey(timeline), SimulatedDestination.Scratch(), random));
    }

    /// <summary>Null until the node belongs to a cluster.</summary>
    public ContinuousBackup? Running { get; private set; }

    private ulong Applied => loop.Replica?.Keyspace.Applied.Index.Value ?? 0;

    private void Repeat(Action round) => process.After(ContinuousBackup.RoundInterval, () =>
    {
        round();
        destination.AppliedMax = Math.Max(destination.AppliedMax, Applied);
        Repeat(round);
    });

    // It cannot wait, so it fails where a real node would have to.
    private void CatchUp()
    {
        if (!loop.Replica!.Raft.CommittedInTerm || Applied < destination.AppliedMax)
            throw new LutraException(LutraError.Unavailable, "The node is behind.");
    }
}
