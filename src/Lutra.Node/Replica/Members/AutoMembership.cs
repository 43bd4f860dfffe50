using Lutra.Node.Formation;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// Automatic membership at a member. The leader removes members that lost their data or are no longer listed, and demotes absent voters.
/// Every member delays its readiness and its shutdown until such a demotion is done. Loop only.
/// </summary>
internal sealed class AutoMembership(ReplicaContext context, RaftNode raft)
{
    private const int DemoteAfterElectionTimeouts = 5;
    private const int RemoveAfterElectionTimeouts = 10;

    // Nodes that are stopped together need this long to hear of each other.
    private const int StoppingTicksMin = 3;

    // Leader only: the ticks for which each disconnected member has been so. Ticks do not pass while this process is paused.
    private readonly SortedDictionary<MemberId, long> downTicks = [];
    private int stoppingTicks;

    /// <summary>Why a rolling restart must not go on to the next node yet. Stays null once it was null.</summary>
    public string? NotReady { get; private set; } = "this node has not caught up with the cluster's membership";

    /// <summary>Whether the others need this stopping node to commit a demotion.</summary>
    public bool DelaysShutdown => Roster is { HasMajority: true } roster
        && (IsChangeDue(roster) || (stoppingTicks < StoppingTicksMin && raft.Configuration.Voters.Count > roster.VotersMin));

    private Roster Roster => new(raft.Configuration, node => node == raft.Id ? context.Peers.Own : context.Peers.HelloOf(node));

    public void Tick()
    {
        if (context.Peers.Own.IsStopping)
            stoppingTicks++;
        if (NotReady is not null && HasCurrentMembers())
        {
            NotReady = raft.Configuration.MemberOf(raft.Id) is null or { AutoPromote: true } ? "this node is not a voter yet"
                : IsChangeDue(Roster) ? "the cluster is still changing its voters"
                : null;
        }

        MemberId[] down = raft.Role != RoleName.Leader ? []
            : [.. raft.Configuration.Members.Where(member => member.Node is { } node && node != raft.Id && context.Peers.HelloOf(node) is null).Select(member => member.Id)];
        foreach (var member in downTicks.Keys.Except(down).ToArray())
            downTicks.Remove(member);
        foreach (var member in down)
            downTicks[member] = downTicks.GetValueOrDefault(member) + 1;
    }

    /// <summary>Leader only: proposes the next change, or waits for its proof. False if none is due or possible.</summary>
    public bool TryChange(MajorityProof proof)
    {
        var roster = Roster;
        return roster.HasMajority
            && (raft.Configuration.Members.Any(member => TryRemove(proof, roster, member)) || TryDemote(proof, roster));
    }

    private bool TryRemove(MajorityProof proof, Roster roster, Member member)
    {
        var reason = !downTicks.ContainsKey(member.Id) ? null
            : context.Peers.Hellos.Any(hello => Succeeds(hello, member)) ? "a node with an empty data directory takes its place"
            : IsDownFor(member, RemoveAfterElectionTimeouts) && roster.IsUnwanted(member)
                ? $"it is down, and no member has it in {context.Options.Names[OptionTable.Peers]}"
            : null;
        return reason is not null
            && TryPropose(proof, MemberPlanner.Without(raft.Configuration, member.Id), $"Removing member {member.Label}: {reason}.");
    }

    private bool TryDemote(MajorityProof proof, Roster roster)
    {
        var demoted = roster.VotersToDemote(member => roster.IsAnyoneStopping ? !roster.Stays(member) : IsDownFor(member, DemoteAfterElectionTimeouts));
        return demoted.Length > 0 && TryPropose(
            proof,
            [.. raft.Configuration.Members.Select(member => demoted.Contains(member) ? member with { Role = MemberRole.Learner, AutoPromote = true } : member)],
            $"Demoting absent voters to learners until they return: {string.Join(", ", demoted.Select(member => member.Label))}.");
    }

    private bool TryPropose(MajorityProof proof, IReadOnlyList<Member> target, string message)
    {
        var outcome = proof.Propose(target).Outcome;
        if (outcome != ProposeOutcome.Appended)
            return outcome == ProposeOutcome.ConfigurationPending;
        context.Node.Log(NodeEventLevel.Information, message);
        return true;
    }

    /// <summary>If only the id or only the address is the same, the member may be restarting elsewhere and is given time.</summary>
    private bool Succeeds(Hello newcomer, Member member)
    {
        var (hasLabel, hasAddress) = (newcomer.Label == member.Label, newcomer.PeerAddress == member.PeerAddress);
        return newcomer is { AutoMembership: true, Stage: FormationStage.Fresh } && newcomer.MayJoin(context.Identity.Cluster)
            && raft.Configuration.MemberOf(newcomer.Node) is null && context.Peers.IsAtItsAddress(newcomer)
            && ((hasLabel && hasAddress) || ((hasLabel || hasAddress) && IsDownFor(member, RemoveAfterElectionTimeouts)));
    }

    private bool IsDownFor(Member member, int electionTimeouts) => downTicks.GetValueOrDefault(member.Id) >= electionTimeouts * context.Options.ElectionTicks;

    private bool IsChangeDue(Roster roster) =>
        raft.Configuration.IsJoint || raft.ConfigurationIndex > raft.Commit || roster.VotersToDemote(member => !roster.Stays(member)).Length > 0;

    private bool HasCurrentMembers() =>
        raft.Leader is { } leader && (leader == raft.Id ? raft.CommittedInTerm : raft.Commit >= context.Peers.HelloOf(leader)?.ConfigurationIndex);
}
