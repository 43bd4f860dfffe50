using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs;

/// <summary>Writes new keys through one node, one after the other, until it is disposed.</summary>
internal sealed class SteadyWrites : IDisposable
{
    public const int ValueBytes = 2000;

    private readonly SimulatedScheduler scheduler;
    private readonly SimulatedNode node;
    private bool isStopped;

    public SteadyWrites(SimulatedScheduler scheduler, SimulatedNode node)
    {
        (this.scheduler, this.node) = (scheduler, node);
        Write();
    }

    /// <summary>The upper limit of the rate.</summary>
    public double BytesPerMillisecond { get; set; } = ValueBytes;

    /// <summary>Includes refused writes.</summary>
    public long SentBytes { get; private set; }

    public void Dispose() => isStopped = true;

    private void Write()
    {
        if (isStopped)
            return;
        SentBytes += ValueBytes;
        var put = new PutOperation(Encoding.UTF8.GetBytes($"steady/{SentBytes:d10}"), Workloads.Filler.Incompressible(ValueBytes));
        node.Requests.Write(new WriteCommand(put), idempotencyKey: null, _ => scheduler.After(TimeSpan.FromMilliseconds(ValueBytes / BytesPerMillisecond), Write));
    }
}
