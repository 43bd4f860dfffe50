using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads;

/// <summary>What a workload can use.</summary>
/// <param name="Cluster">Its nodes come and go. A client must find one that is up, and may never get a response.</param>
/// <param name="Clients">The number of clients, from 1 to 16.</param>
/// <param name="Random">The workload's own random stream.</param>
/// <param name="ClockRateMax">The highest factor by which a node's clock may run faster than virtual time.</param>
internal sealed record WorkloadContext(SimulatedCluster Cluster, int Clients, Random Random, double ClockRateMax)
{
    public SimulatedScheduler Scheduler => Cluster.Scheduler;

    /// <summary>Shared by all workloads of a run. A client that sends one request after another asks it before each.</summary>
    public RequestBudget Budget { get; init; } = new(Cluster.Scheduler);
}
