using Lutra.Raft;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Who belongs to the cluster: every configuration that is in force anywhere or may still come into force, and which machine runs which
/// node. While members change, a majority means a majority of each of them.
/// </summary>
/// <param name="founders">The members before any configuration was seen.</param>
internal sealed class Membership(IReadOnlyList<SimulatedNode> founders)
{
    // The first is the newest committed one, or the initial one.
    private readonly List<Known> live = [];
    private readonly List<Known> committed = [];
    private readonly SortedDictionary<NodeId, SimulatedNode> machines = [];

    // Nodes that were running when they were removed. They stop, and return as another node or never. A node that did not know yet that it
    // was a member may ask to join again.
    private readonly SortedSet<NodeId> gone = [];

    // By label. A machine with a new disk is a new node.
    private readonly SortedDictionary<string, NodeId> identities = new(StringComparer.Ordinal);

    /// <summary>The newest committed one; null before the first was seen.</summary>
    public Configuration? Newest => live.Count == 0 ? null : live[0].Members;

    /// <summary>Called when the first node follows a joint configuration that is not committed yet.</summary>
    public Action<Configuration>? JointConfigurationStarted { get; set; }

    /// <summary>The node's replica runs on the machine.</summary>
    public void Register(NodeId id, SimulatedNode machine) => (machines[id], identities[machine.Label]) = (machine, id);

    /// <summary>The machine has a new disk, so it no longer runs this node.</summary>
    public void Forget(SimulatedNode machine) => identities.Remove(machine.Label);

    /// <summary>A node follows this configuration, which its log holds at <paramref name="at"/>.</summary>
    /// <param name="isCommitted">Whether any node has committed it yet.</param>
    public void Observe(LogPosition at, Configuration members, bool isCommitted)
    {
        if (live.Count == 0)
            Add(committed, new Known(at, members));
        if (live.Count > 0 && (isCommitted || live.Exists(known => known.At == at)))
            return;
        live.Add(new Known(at, members));
        if (members.IsJoint)
            JointConfigurationStarted?.Invoke(members);
    }

    /// <summary>A committed entry makes <paramref name="members"/> the cluster.</summary>
    /// <returns>A member that was removed before and can never return; null: none.</returns>
    public NodeId? Committed(LogPosition at, Configuration members)
    {
        foreach (var member in Newest?.Members ?? [])
        {
            if (member.Node is { } before && machines.ContainsKey(before) && members.MemberOf(before) is null)
                gone.Add(before);
        }

        Add(committed, new Known(at, members));
        live.RemoveAll(known => known.At.Index <= at.Index);
        live.Insert(0, new Known(at, members));
        return members.Members.FirstOrDefault(member => member.Node is { } node && gone.Contains(node))?.Node;
    }

    /// <summary>
    /// The last committed entry. A configuration of an earlier term after it is on a dead branch: terms never decrease along a log, and
    /// every later leader has this entry.
    /// </summary>
    public void CommittedUpTo(LogPosition last)
    {
        if (live.Count > 1)
            live.RemoveAll(known => known != live[0] && known.At.Term < last.Term);
    }

    /// <summary>Whether these were the committed members at <paramref name="at"/>.</summary>
    public bool WasCommitted(LogIndex at, Configuration members)
    {
        // A state stores its configuration under its own index, which is higher than that of the entry.
        var known = committed.FindLast(each => each.At.Index <= at);
        return known is not null && known.Members.Encode().AsSpan().SequenceEqual(members.Encode());
    }

    /// <summary>Whether the machine's node is in any configuration that may be in force.</summary>
    public bool IsMember(SimulatedNode machine) => identities.TryGetValue(machine.Label, out var id)
        && live.Exists(known => known.Members.IsVoter(id) || known.Members.MemberOf(id) is not null);

    /// <summary>Whether the machine's node is one of the newest committed members.</summary>
    public bool IsCommittedMember(SimulatedNode machine) =>
        identities.TryGetValue(machine.Label, out var id) && Newest?.MemberOf(id) is not null;

    /// <summary>Whether the machine's node is a voter, or a learner, which may be promoted at any time.</summary>
    public bool MayVote(SimulatedNode machine) => live.Count == 0 ? founders.Contains(machine) : IsMember(machine);

    /// <summary>
    /// Whether these nodes are a majority of every configuration that may be in force, and of both halves of a joint one.
    /// </summary>
    public bool IsMajority(Func<SimulatedNode, bool> counts) => Holds(counts, null, promotes: false);

    /// <summary>The same, even if all other learners become voters and <paramref name="leaves"/> is gone.</summary>
    public bool KeepsMajority(Func<SimulatedNode, bool> counts, MemberId? leaves = null) => Holds(counts, leaves, promotes: true);

    private bool Holds(Func<SimulatedNode, bool> counts, MemberId? leaves, bool promotes)
    {
        if (live.Count == 0)
            return founders.Count(counts) > founders.Count / 2;
        foreach (var known in live)
        {
            var gone = known.Members.Members.FirstOrDefault(member => member.Id == leaves)?.Node;
            var (joining, replacing) = promotes ? Idle(known.Members, gone) : (0, 0);
            if (!IsHalf(known.Members.Voters) || (known.Members.IsJoint && !IsHalf(known.Members.OutgoingVoters)))
                return false;

            bool IsHalf(IReadOnlyCollection<NodeId> voters)
            {
                var staying = voters.Where(voter => voter != gone).ToArray();
                return staying.Count(Counts) - replacing > (staying.Length + joining) / 2;
            }
        }

        return true;

        // Each other learner may become an additional voter, or replace one of these nodes.
        (int Joining, int Replacing) Idle(Configuration members, NodeId? gone)
        {
            var idle = members.Members.Where(member => member is { Role: MemberRole.Learner, Node: { } id } && id != gone && !Counts(id)).ToArray();
            return (idle.Count(member => member.Replaces is null), idle.Count(member => member.Replaces is not null));
        }

        bool Counts(NodeId id) => machines.TryGetValue(id, out var machine) && identities.TryGetValue(machine.Label, out var current) && current == id && counts(machine);
    }

    private static void Add(List<Known> to, Known one)
    {
        if (to.Count == 0 || to[^1].At.Index < one.At.Index)
            to.Add(one);
    }

    private sealed record Known(LogPosition At, Configuration Members);
}
