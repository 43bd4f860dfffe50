using System.Collections.Immutable;
using Lutra.Raft.Quorum;

namespace Lutra.Raft.Replication;

/// <summary>
/// All nodes to which a leader sends, ordered by id, and what the voters among them have reached together: in both halves of a joint
/// configuration (pitfall M03), and with the leader only if it is a voter (pitfall M07).
/// </summary>
internal sealed class Followers(NodeId self)
{
    private readonly List<Progress> all = [];
    private Progress?[] incoming = [];
    private Progress?[] outgoing = [];

    private enum Measure
    {
        Matched,
        ConfirmedRound,
        LastHeardTick,
    }

    /// <summary>Do not change it. A list, so that iterating does not allocate.</summary>
    public List<Progress> All => all;

    public Progress? Find(NodeId node)
    {
        foreach (var progress in all)
        {
            if (progress.Node == node)
                return progress;
        }

        return null;
    }

    /// <summary>
    /// Adopts a new configuration. Remaining nodes keep their progress, and <paramref name="create"/> creates that of new ones.
    /// </summary>
    public void Reconfigure(Configuration configuration, Func<NodeId, Progress> create)
    {
        var present = configuration.Voters.Union(configuration.OutgoingVoters).Union(configuration.Learners).Remove(self);
        var previous = all.ToArray();
        all.Clear();
        foreach (var node in present)
            all.Add(Array.Find(previous, progress => progress.Node == node) ?? create(node));
        incoming = Half(configuration.Voters);
        outgoing = Half(configuration.OutgoingVoters);
    }

    /// <summary>The last index that is durable on a majority of the voters.</summary>
    public LogIndex QuorumMatched(LogIndex ownDurable) => new(Reached(Measure.Matched, ownDurable.Value));

    /// <summary>The latest confirmation round that a majority of the voters has answered.</summary>
    public ulong QuorumRound(ulong ownRound) => Reached(Measure.ConfirmedRound, ownRound);

    /// <summary>The latest tick since which a majority of the voters was heard.</summary>
    public long QuorumHeardTick(long nowTick) => (long)Reached(Measure.LastHeardTick, (ulong)nowTick);

    private Progress?[] Half(ImmutableSortedSet<NodeId> voters)
    {
        var half = new Progress?[voters.Count];
        for (var i = 0; i < half.Length; i++)
            half[i] = voters[i] == self ? null : Find(voters[i]);
        return half;
    }

    private ulong Reached(Measure measure, ulong own)
    {
        Span<ulong> values = stackalloc ulong[incoming.Length + outgoing.Length];
        for (var i = 0; i < incoming.Length; i++)
            values[i] = Value(incoming[i], measure, own);
        for (var i = 0; i < outgoing.Length; i++)
            values[incoming.Length + i] = Value(outgoing[i], measure, own);
        return Majority.ReachedJointly(values[..incoming.Length], values[incoming.Length..]);
    }

    private static ulong Value(Progress? progress, Measure measure, ulong own) => progress is null
        ? own
        : measure switch
        {
            Measure.Matched => progress.Matched.Value,
            Measure.ConfirmedRound => progress.ConfirmedRound,
            _ => (ulong)progress.LastHeardTick,
        };
}
