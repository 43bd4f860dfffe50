using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// One of a node's next writes or syncs fails. The data of a failed sync never reach the disk, although they may stay
/// readable, and the next sync reports success (pitfall D02).
/// </summary>
internal sealed class DiskErrorFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20))
{
    public const string Title = "disk-error";

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        var (count, isSync) = (Random.Next(1, 30), Random.Next(2) == 0);
        Context.Note(node, $"{(isSync ? "sync" : "write")} {count} from now fails");
        Context.Supervisor.ExpectDiskError(node);
        node.Disk.Faults.FailedSyncStaysCached = Random.Next(3) > 0;
        if (isSync)
            node.Disk.Faults.FailSyncIn = count;
        else
            node.Disk.Faults.FailWriteIn = count;
    }

    protected override void HealNode(SimulatedNode node) => (node.Disk.Faults.FailSyncIn, node.Disk.Faults.FailWriteIn) = (0, 0);
}
