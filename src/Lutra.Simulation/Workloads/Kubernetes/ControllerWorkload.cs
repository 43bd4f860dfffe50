namespace Lutra.Simulation.Workloads.Kubernetes;

/// <summary>
/// Uses the store as Kubernetes does: controllers list objects page by page at one revision, keep a copy with a watch, update objects only
/// if nobody else has, and let events expire with their leases.
/// </summary>
internal sealed class ControllerWorkload : Workload
{
    public const string Title = "controllers";

    private readonly ObjectHistory history = new();

    public ControllerWorkload(WorkloadContext context)
        : base(Title) => AddClients(context.Clients, number => new Controller(context, number, history, Violated));

    public override string? Verify() => Violation ?? history.Verify();
}
