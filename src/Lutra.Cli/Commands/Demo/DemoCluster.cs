using System.Globalization;
using Lutra.Raft;

namespace Lutra.Cli.Commands.Demo;

internal readonly record struct InFlightMessage(Message Message, long SentAt, long ArrivesAt);

/// <summary>The nodes of the demo and the messages in flight between them.</summary>
internal sealed class DemoCluster
{
    private readonly List<InFlightMessage> inFlight = [];
    // Nodes that are cut off, with the number of their partition. Messages pass only within a partition.
    private readonly SortedDictionary<NodeId, ulong> sides = [];
    private readonly Func<NodeId, NodeId, int> latencyTicks;
    private readonly Action<Message, bool> seen;

    /// <param name="latencyTicks">The delay of a message between two nodes. Constant for each pair, so that messages stay in order.</param>
    /// <param name="seen">Called for each message when it arrives or is lost.</param>
    public DemoCluster(int nodes, int seed, RaftOptions options, Func<NodeId, NodeId, int> latencyTicks, Action<Message, bool> seen)
    {
        this.latencyTicks = latencyTicks;
        this.seen = seen;
        Options = options;
        var members = Enumerable.Range(1, nodes)
            .Select(number => new Member(new MemberId((ulong)number), new NodeId((ulong)number), number.ToString(CultureInfo.InvariantCulture), "", "", MemberRole.Voter));
        var configuration = new Configuration(members, []);
        Nodes = [.. configuration.Voters.Select(id => new DemoNode(id, options, configuration, new Random(SeedOf(seed, id))))];
    }

    public RaftOptions Options { get; }

    public IReadOnlyList<DemoNode> Nodes { get; }

    /// <summary>Ticks since the start.</summary>
    public long Now { get; private set; }

    public IReadOnlyList<InFlightMessage> InFlight => inFlight;

    /// <summary>The leader with the highest term. A deposed leader may still believe that it leads.</summary>
    public DemoNode? Leader => Nodes.Where(node => node.IsLeader).MaxBy(node => node.Core.Term.Value);

    public bool IsCut(DemoNode node) => sides.ContainsKey(node.Id);

    public bool IsLost(Message message) =>
        Side(message.From) != Side(message.To) || Nodes.First(node => node.Id == message.To).IsDown;

    /// <summary>Isolates the node from all others.</summary>
    public void Cut(DemoNode node) => sides[node.Id] = node.Id.Value;

    /// <summary>Puts these nodes into a partition of their own.</summary>
    public void Split(IReadOnlyList<DemoNode> side)
    {
        foreach (var node in side)
            sides[node.Id] = side[0].Id.Value;
    }

    public void Heal(DemoNode node) => sides.Remove(node.Id);

    /// <summary>Advances time by one tick.</summary>
    public void Tick()
    {
        Now++;
        foreach (var node in Nodes)
            node.Tick();
        Send();
        foreach (var (message, _, _) in inFlight.Where(each => each.ArrivesAt <= Now).ToArray())
        {
            var arrives = !IsLost(message);
            seen(message, arrives);
            if (arrives)
                Nodes.First(node => node.Id == message.To).Receive(message);
        }

        inFlight.RemoveAll(each => each.ArrivesAt <= Now);
        Send();
    }

    private ulong Side(NodeId id) => sides.GetValueOrDefault(id);

    private void Send()
    {
        foreach (var message in Nodes.SelectMany(node => node.Drain()))
            inFlight.Add(new InFlightMessage(message, Now, Now + latencyTicks(message.From, message.To)));
    }

    private static int SeedOf(int seed, NodeId id) => unchecked((seed * 7919) + (int)id.Value);
}
