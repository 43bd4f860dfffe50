using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs;

/// <summary>Makes a new write through each of some healthy nodes, and retries until it is acknowledged.</summary>
internal sealed class RecoveryWrites
{
    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(100);

    private readonly SimulatedScheduler scheduler;
    private readonly Func<SimulatedNode, bool> belongs;
    private readonly SortedDictionary<string, SimulatedNode> open = new(StringComparer.Ordinal);

    /// <param name="scheduler">Schedules the retries.</param>
    /// <param name="nodes">The nodes.</param>
    /// <param name="belongs">False for nodes that were removed meanwhile. They need not answer.</param>
    public RecoveryWrites(SimulatedScheduler scheduler, IEnumerable<SimulatedNode> nodes, Func<SimulatedNode, bool> belongs)
    {
        this.scheduler = scheduler;
        this.belongs = belongs;
        foreach (var node in nodes)
        {
            open.Add(node.Label, node);
            Try(node);
        }
    }

    public bool AreAcknowledged => !open.Values.Any(belongs);

    /// <summary>The nodes without an acknowledged write.</summary>
    public string Open => string.Join(' ', open.Values.Where(belongs).Select(node => node.Label));

    private void Try(SimulatedNode node)
    {
        var put = new PutOperation(Encoding.UTF8.GetBytes($"new/{node.Label}"), "written after all faults"u8.ToArray());
        node.Requests.Write(new WriteCommand(put), idempotencyKey: null, response =>
        {
            if (response.IsDone)
                open.Remove(node.Label);
            else
                scheduler.After(pause, () => Try(node));
        });
    }
}
