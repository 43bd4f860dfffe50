using System.Globalization;
using System.Text;
using Lutra.Node.Watches;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads;

/// <summary>Thousands of watches on keys that nobody writes. They cost little and receive nothing.</summary>
/// <param name="violated">Reports a violation.</param>
internal sealed class IdleWatches(WorkloadContext context, Action<string> violated)
{
    private const int CountMax = 10_000;

    private readonly List<(SimulatedNode Node, SimulatedProcess Process, Watcher Watcher)> open = [];
    private int opened;

    /// <summary>Opens this many more watches at one node.</summary>
    public void Open(SimulatedNode node, int count)
    {
        var process = node.Process!;
        process.After(TimeSpan.Zero, () =>
        {
            for (; count > 0 && opened < CountMax && node.Loop?.Replica is { } replica; count--)
            {
                try
                {
                    var watcher = replica.Watches.Open(new WatchOperation(KeyRange.Single(KeyOf(opened++))), default, () => { });
                    open.Add((node, process, watcher));
                    Check(node, watcher);
                }
                catch (LutraException refusal) when (refusal.Error is LutraError.Overloaded or LutraError.Stopped)
                {
                    return;
                }
            }
        });
    }

    /// <summary>Checks each watch whose node is still up.</summary>
    public void CheckAll()
    {
        foreach (var (node, process, watcher) in open)
        {
            if (process is { IsAlive: true, IsPaused: false })
                process.After(TimeSpan.Zero, () => Check(node, watcher));
        }
    }

    private void Check(SimulatedNode node, Watcher watcher)
    {
        try
        {
            while (watcher.TryTake() is { } batch)
            {
                if (!batch.Events.IsEmpty)
                    violated($"I11: a watch of an unchanged key received {batch.Events.Length} changes (on node {node.Label} at {context.Scheduler.Now})");
            }
        }
        catch (LutraException)
        {
            // Compacted meanwhile, or the node stops.
        }
        catch (IOException)
        {
            // A damaged disk.
        }
    }

    private static byte[] KeyOf(int number) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"nobody/{number}"));
}
