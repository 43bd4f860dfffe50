using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Writing;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Loop;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Backup;

/// <summary>Runs the production code of a node's backup on the timers of its process, instead of on threads.</summary>
internal sealed class SimulatedBackup
{
    // A larger backup would make the run slow.
    public const long VerifiedBytesMax = 8 * 1024 * 1024;

    private readonly SimulatedProcess process;
    private readonly NodeLoop loop;
    private readonly SimulatedDestination destination;
    private readonly string label;

    public SimulatedBackup(SimulatedProcess process, NodeLoop loop, NodeContext node, LutraNodeOptions options, Random random)
    {
        (this.process, this.loop, destination, label) = (process, loop, (SimulatedDestination)options.Backup!.Destination, options.Label);
        Key = destination.KeyOf(options.Backup);
        Repeat(() => Open()?.ShipLog());
        Repeat(() => Open()?.Maintain());

        ContinuousBackup? Open() => loop.Replica is not { } replica ? null : Running ??= new ContinuousBackup(
            new BackupContext(replica, options, node.Clock, CatchUp, node.Tell, default),
            () => new Archive(destination, Key, random, default),
            timeline => new Survey(timeline) is { SizeBytes: <= VerifiedBytesMax } survey
                ? Verification.Run(survey, SimulatedDestination.Scratch(), random)
                : throw new IOException("There is no room for the temporary files."));
    }

    /// <summary>Null until the node belongs to a cluster.</summary>
    public ContinuousBackup? Running { get; private set; }

    public BackupKey? Key { get; }

    private ulong Applied => loop.Replica?.Keyspace.Applied.Index.Value ?? 0;

    private void Repeat(Action round) => process.After(ContinuousBackup.RoundInterval, () =>
    {
        (destination.Caller, destination.AppliedMax) = (label, Math.Max(destination.AppliedMax, Applied));
        round();
        destination.Caller = null;
        Repeat(round);
    });

    // It cannot wait, so it fails where a real node would have to.
    private void CatchUp()
    {
        var raft = loop.Replica!.Raft;
        if (raft.Leader is null || (raft.Leader == raft.Id && !raft.CommittedInTerm) || Applied < destination.AppliedMax)
            throw new LutraException(LutraError.Unavailable, "The node is behind.");
    }
}
