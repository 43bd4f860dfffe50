using Lutra.Raft.Tests.Harness;

namespace Lutra.Raft.Tests.RandomWorlds;

/// <summary>
/// A network that forgets nothing. New messages travel only within the current group of nodes, but every message is kept, and can be
/// delivered at any later time and any number of times.
/// </summary>
internal sealed class ReplayNetwork(TestCluster cluster, Random random)
{
    private const int ReplayedMax = 40;

    private readonly List<Message> kept = [];
    private readonly HashSet<Message> known = [];
    private readonly bool isBatching = random.Happens(0.5);

    /// <summary>The nodes that hear each other. The others stand still, and a leader among them goes on believing that it leads.</summary>
    public IReadOnlyCollection<TestNode> Group { get; set; } = cluster.Nodes;

    /// <summary>Delivers the new messages within the group, then the replies to those, and so on for at most so many rounds.</summary>
    public void Exchange(int rounds)
    {
        for (; rounds > 0 && cluster.Network.Pool.Count > 0; rounds--)
        {
            Deliver(Withhold().Where(message => IsInGroup(message.From) && IsInGroup(message.To)));
        }
    }

    /// <summary>Takes the new messages out of the network, and keeps them for replays.</summary>
    public IReadOnlyList<Message> Withhold()
    {
        var fresh = cluster.Network.TakeAll(MessageFilter.Any);
        kept.AddRange(fresh.Where(known.Add));
        return fresh;
    }

    /// <summary>Floods a node with old messages. Those of a later term are rare, because they would only make it a follower.</summary>
    public void ReplayTo(TestNode node)
    {
        var term = node.Core.Term;
        var (lowest, highest) = random.OneOf([(Term.Zero, term), (Term.Zero, term), (term, term), (Term.Zero, term.Next)]);
        var sender = random.Happens(0.3) ? random.OneOf([.. cluster.Nodes]) : null;
        var old = kept.Where(message => message.To == node.Id && message.Term >= lowest && message.Term <= highest)
            .Where(message => sender is null || message.From == sender.Id).ToArray();
        if (random.Happens(0.5))
        {
            random.Shuffle(old);
        }

        var share = Math.Min(random.OneOf([1, 1, 0.3]), ReplayedMax / (old.Length + 1.0));
        Deliver(old.Where(_ => random.Happens(share)));
    }

    private void Deliver(IEnumerable<Message> messages)
    {
        foreach (var inbox in messages.GroupBy(message => message.To))
        {
            var node = cluster.Find(inbox.Key)!;
            node.IsBatching = isBatching;
            foreach (var message in inbox)
            {
                cluster.Trace.Add($"n{node.Number} ← {TraceText.Name(message.From)} {TraceText.Describe(message, node.Core.Term)}");
                cluster.Deliver(message);
            }

            node.EndBatch();
        }
    }

    private bool IsInGroup(NodeId id) => Group.Contains(cluster.Find(id));
}
