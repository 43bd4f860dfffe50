using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Tests.Workloads;

/// <summary>Clients write one value to two keys at once, and read both. The values must always be equal.</summary>
internal sealed class PairWorkload : Workload
{
    private readonly PairClient[] clients;

    public PairWorkload(WorkloadContext context)
        : base("pairs") => clients = AddClients(context.Clients, number => new PairClient(context, number, Violated));

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => clients[0].ReadBack(nodes);
}

internal sealed class PairClient(WorkloadContext context, int number, Action<string> violated) : SequentialClient(context, $"pair client {number}")
{
    private static readonly byte[] left = "pair/left"u8.ToArray(), right = "pair/right"u8.ToArray();

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, Check);

    protected override void SendNext(SimulatedNode node)
    {
        if (Random.Next(2) == 0)
            Check(node, Continue);
        else
            Write(node, new WriteCommand(Both($"client {number} at {Now}")), _ => Continue());
    }

    private void Check(SimulatedNode node, Action then) => Read(node, new RangeOperation(KeyRange.Prefix("pair/"u8.ToArray())), response =>
    {
        if (response.Result is RangeResult found && found.KeyValues.Select(pair => Encoding.UTF8.GetString(pair.Value.Span)).Distinct().Count() > 1)
            violated($"P1: node {node.Label} has two values in one pair (at {Now})");
        then();
    });

    private static TransactionOperation Both(string value) =>
        new([], [new PutOperation(left, Encoding.UTF8.GetBytes(value)), new PutOperation(right, Encoding.UTF8.GetBytes(value))], []);
}
