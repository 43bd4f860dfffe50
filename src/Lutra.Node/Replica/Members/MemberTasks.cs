using Lutra.Abstractions.Text;
using Lutra.Node.Formation;
using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// Membership changes that a leader makes by itself, one at a time and after those of clients: assigns nodes to members that were added for
/// them, updates addresses and URLs, and promotes learners that have caught up. Loop only.
/// </summary>
/// <param name="automatic">Null without automatic membership.</param>
internal sealed class MemberTasks(
    RaftNode raft, PeerConnections peers, MemberChanges changes, AutoMembership? automatic, Func<Hello> own, Random random,
    Action<NodeEvent> log)
{
    private const int TicksPerLook = 2;

    // The last line logged for each member.
    private readonly SortedDictionary<MemberId, string> told = [];
    private readonly MajorityProof proof = new(raft, peers);
    private int ticks;
    private Configuration logged = raft.Configuration;

    public void Tick()
    {
        if (!ReferenceEquals(raft.Configuration, logged) && raft.ConfigurationIndex <= raft.Commit)
            LogMembers();
        if (!IsDue() || !TryChange())
            proof.Discard();
    }

    // On every node, and also for the changes that no client asked for.
    private void LogMembers()
    {
        if (Describe(raft.Configuration) is var members && members != Describe(logged))
            log(new NodeEvent(NodeEventLevel.Information, $"Audit: the members are now {members}") { IsAudit = true });
        logged = raft.Configuration;

        static string Describe(Configuration configuration) => string.Join(", ", configuration.Members.Select(member =>
            $"{(member.Label.Length > 0 ? member.Label : member.Id)} at {member.PeerAddress}"
            + (member.Role == MemberRole.Learner ? " (learner)" : "")));
    }

    private bool IsDue() => raft.Role == RoleName.Leader && (++ticks % TicksPerLook == 0 || proof.IsPending)
        && changes.IsIdle && raft.CommittedInTerm && !raft.IsTransferring && raft.ConfigurationIndex <= raft.Commit;

    /// <summary>True if a change was proposed or waits for its proof.</summary>
    private bool TryChange() => (Bind() ?? Moved()) is { } target
        ? proof.Propose(target).Outcome == ProposeOutcome.Appended
        : automatic?.TryChange(proof) == true || TryPromote();

    private Member[]? Bind()
    {
        foreach (var member in raft.Configuration.Members)
        {
            if (member.Node is not null || Visitor(member) is not { } visitor)
                continue;
            if (visitor.LabelGiven && member.Label.Length > 0 && member.Label != visitor.Label)
            {
                WarnOnce(
                    member,
                    $"The address {member.PeerAddress} is reserved for member {member.Label}, but the node there has the id "
                    + $"{PrintableText.Of(visitor.Label)}. Start it with the id {member.Label}, or remove the member and add it again.");
                continue;
            }

            if (Place.Of(visitor.PeerAddress, visitor.ClientAddress, visitor.Label, out _) is not { } place)
                continue;
            var plan = new MemberPlanner(raft.Configuration, isRepeated: true, _ => null, random).Bound(member, visitor.Node, place);
            if (plan.Target is null)
            {
                WarnOnce(member, $"The node at {member.PeerAddress} cannot join: {plan.Message}");
                continue;
            }

            CoveragePoints.MemberBound.Hit();
            return MemberAttributes.Complete(raft.Configuration, plan.Target, HelloOf);
        }

        return null;
    }

    /// <summary>The node that is connected from the member's address and may take its place.</summary>
    private Hello? Visitor(Member member) => peers.HellosAt(member.PeerAddress).FirstOrDefault(hello =>
        hello.MayJoin(peers.Own.Cluster) && raft.Configuration.MemberOf(hello.Node) is null && !raft.WasSeenAsMember(hello.Node)
        && (automatic is null || peers.IsAtItsAddress(hello)));

    /// <summary>
    /// The members with the addresses that their nodes report. All change at once, because two nodes may have swapped addresses. A node
    /// whose new address belongs to another member has to wait.
    /// </summary>
    private Member[]? Moved()
    {
        var members = raft.Configuration.Members;
        var moved = members.Select(AsItSays).ToArray();
        for (var at = 0; at < moved.Length; at++)
        {
            var (before, now) = (members[at], moved[at]);
            if (now.PeerAddress == before.PeerAddress || Array.Find(moved, other => other.Id != now.Id && other.PeerAddress == now.PeerAddress) is not { } there)
                continue;
            WarnOnce(
                before,
                $"Member {MemberPlanner.NameOf(before)} advertises {now.PeerAddress}, which is the address of member "
                + $"{MemberPlanner.NameOf(there)}.");
            // It keeps its old address, which may now conflict with another member: checks from the start.
            moved[at] = before;
            at = -1;
        }

        moved = MemberAttributes.Complete(raft.Configuration, moved, HelloOf);
        if (moved.SequenceEqual(members))
            return null;
        CoveragePoints.MemberMoved.Hit();
        return moved;
    }

    private Member AsItSays(Member member)
    {
        if (member.Node is not { } node || HelloOf(node) is not { HasBegun: true } hello)
            return member;

        // A node with etcd's options takes its peer address from the configuration, and may know only an older one.
        var peerAddress = hello.Attributes.Length > 0 ? member.PeerAddress : hello.PeerAddress;
        return (member.PeerAddress != peerAddress || member.ClientAddress != hello.ClientAddress)
            && Place.Of(peerAddress, hello.ClientAddress, null, out _) is { } place
                ? member with { PeerAddress = place.PeerAddress, ClientAddress = place.ClientAddress }
                : member;
    }

    private Hello? HelloOf(NodeId node) => node == raft.Id ? own() : peers.HelloOf(node);

    /// <summary>The core refuses learners that have not caught up; they are tried again soon.</summary>
    private bool TryPromote()
    {
        foreach (var member in raft.Configuration.Members)
        {
            if (member is not { Role: MemberRole.Learner, AutoPromote: true, Node: { } node }
                || peers.HelloOf(node) is not { IsStopping: false })
                continue;
            var outcome = proof.Propose(MemberPlanner.Promoted(raft.Configuration, member)).Outcome;
            CoveragePoints.LearnerPromoted.HitIf(outcome == ProposeOutcome.Appended);
            if (outcome is ProposeOutcome.Appended or ProposeOutcome.ConfigurationPending)
                return true;
        }

        return false;
    }

    private void WarnOnce(Member member, string line)
    {
        if (told.TryGetValue(member.Id, out var before) && before == line)
            return;
        foreach (var gone in told.Keys.Where(id => raft.Configuration.Members.All(each => each.Id != id)).ToArray())
            told.Remove(gone);
        told[member.Id] = line;
        log(new NodeEvent(NodeEventLevel.Warning, line));
    }
}
