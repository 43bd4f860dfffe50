namespace Lutra.Simulation.Workloads;

/// <summary>A workload of independent clients. Each checks its own results.</summary>
internal sealed class IndependentClients : Workload
{
    /// <param name="create">Creates the client with this number, starting at 1. It receives a callback for violations.</param>
    public IndependentClients(string name, WorkloadContext context, Func<int, Action<string>, WorkloadClient> create)
        : base(name) => AddClients(context.Clients, number => create(number, Violated));
}
