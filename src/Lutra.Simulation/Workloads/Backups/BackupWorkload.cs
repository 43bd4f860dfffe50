namespace Lutra.Simulation.Workloads.Backups;

/// <summary>
/// Takes snapshots of the cluster while it works and while it suffers, and starts another cluster from each. What was acknowledged before
/// is there, and everything else equals the node's state (pitfalls K07, S10). Always one client, because restoring is expensive.
/// </summary>
internal sealed class BackupWorkload : Workload
{
    public const string Title = "backups";

    public BackupWorkload(WorkloadContext context)
        : base(Title) => AddClient(new BackupClient(context, Violated));
}
