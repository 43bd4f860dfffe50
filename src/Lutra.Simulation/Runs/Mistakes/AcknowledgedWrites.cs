using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>Clients that put new keys through every machine that they take for a member, and remember what was acknowledged.</summary>
internal sealed class AcknowledgedWrites(SimulatedCluster cluster, Random random)
{
    private static readonly TimeSpan interval = TimeSpan.FromMilliseconds(200);

    private readonly SortedSet<int> acknowledged = [];

    /// <summary>The machines that clients use.</summary>
    public List<SimulatedNode> Endpoints { get; } = [.. cluster.Nodes];

    public bool IsPaused { get; set; }

    /// <summary>The number of the latest write.</summary>
    public int Started { get; private set; }

    public int LastAcknowledged => acknowledged.Max;

    public IEnumerable<int> Acknowledged => acknowledged;

    public string? Violation { get; private set; }

    /// <summary>The first of the writes that the node does not have, or null.</summary>
    public static int? FindMissing(SimulatedNode node, IEnumerable<int> writes)
    {
        using var view = node.Loop!.Replica!.Keyspace.Pin();
        return writes.Cast<int?>().FirstOrDefault(write => view.Range(new RangeOperation(KeyRange.Single(KeyOf(write!.Value)))).Count == 0);
    }

    /// <param name="expected">The only cluster that may acknowledge a write.</param>
    public void Start(ClusterId expected) => cluster.Scheduler.After(interval, () =>
    {
        if (!IsPaused && Endpoints.Where(node => node is { IsUp: true, IsPaused: false }).ToArray() is { Length: > 0 } running)
            Write(random.OneOf(running), expected);
        Start(expected);
    });

    private static byte[] KeyOf(int write) => Encoding.UTF8.GetBytes($"write/{write}");

    private void Write(SimulatedNode node, ClusterId expected)
    {
        var (write, loop) = (++Started, node.Loop!);
        node.Requests.Write(new WriteCommand(new PutOperation(KeyOf(write), "1"u8.ToArray())), idempotencyKey: null, response =>
        {
            if (!response.IsDone)
                return;
            acknowledged.Add(write);
            if (loop.Replica!.Cluster != expected)
                Violation ??= $"I18 no second cluster acknowledges a write: node {node.Label} did so in the cluster {loop.Replica.Cluster}";
        });
    }
}
