using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Changes members in every possible way: adds machines, promotes learners, and removes and replaces members, which return as new nodes
/// (pitfalls M01 to M12). It always leaves enough healthy voters.
/// </summary>
internal sealed class MembersFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(30))
{
    public const string Title = "members";

    private Membership Membership => Context.Supervisor.Membership;

    public override void Strike()
    {
        if (Context.AnyRunning(Random) is not { Loop.Replica: not null } asked || Membership.Newest is not { } members)
            return;
        var member = Random.OneOf(members.Members);
        switch (Random.Next(8))
        {
            case 0 or 1 or 2:
                AddNode(asked, members);
                break;
            case 3 or 4:
                Remove(asked, member);
                break;
            case 5:
                ReplaceInPlace(asked, members, member);
                break;
            case 6:
                ReplaceElsewhere(asked, members, member);
                break;
            default:
                if (members.Members.FirstOrDefault(each => each.Role == MemberRole.Learner) is { } learner)
                    Request(asked, new PromoteMember(NameOf(learner)));
                break;
        }
    }

    private void AddNode(SimulatedNode asked, Configuration members)
    {
        if (AnyNonMember() is not { } machine)
            return;
        var isAsked = Random.Next(3) > 0;
        Prepare(machine, members, joins: !isAsked || Random.Next(2) == 0);
        if (isAsked)
            Request(asked, new AddMember(AddressOf(machine), LabelOrNone(machine), Promotion: Random.Next(3) == 0 ? MemberPromotion.Manual : MemberPromotion.Automatic));
    }

    private void Remove(SimulatedNode asked, Member member)
    {
        if (!Context.Supervisor.CanRemove(member.Id))
            return;
        Context.Supervisor.RemovalAsked(member.Id);
        Request(asked, new RemoveMember(NameOf(member)), member.Id);
    }

    // A machine lost its folder. Its place is given to the new node that starts there.
    private void ReplaceInPlace(SimulatedNode asked, Configuration members, Member member)
    {
        if (Context.Cluster.Nodes.FirstOrDefault(node => AddressOf(node) == member.PeerAddress) is not { } machine
            || machine == asked || !Context.Supervisor.CanRemove(member.Id) || !Context.Supervisor.MayWipe(machine))
            return;
        Context.Note(machine, "loses its disk");
        machine.PowerCut();
        machine.Wipe();
        Join(machine, members, joins: false);
        Context.Supervisor.RemovalAsked(member.Id);
        // The leader needs a while to notice that the node is down.
        Context.Scheduler.After(Random.LogUniform(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(8)), () =>
        {
            if (!Context.IsOver && asked is { IsUp: true, Loop.Replica: not null })
                Request(asked, new ReplaceMember(NameOf(member)), member.Id);
            Context.Supervisor.Reinstate(machine);
        });
    }

    private void ReplaceElsewhere(SimulatedNode asked, Configuration members, Member member)
    {
        if (AnyNonMember() is not { } machine || !Context.Supervisor.CanRemove(member.Id))
            return;
        Prepare(machine, members, joins: Random.Next(2) == 0);
        Request(asked, new ReplaceMember(NameOf(member), AddressOf(machine), LabelOrNone(machine)));
    }

    // A standby machine or one whose node was removed; rarely one that is about to join.
    private SimulatedNode? AnyNonMember()
    {
        var outside = Context.Cluster.Nodes.Where(node => !Membership.MayVote(node) && Context.Supervisor.IsSound(node) && (!node.IsUp || Random.Next(4) == 0)).ToArray();
        return outside.Length == 0 ? null : Random.OneOf(outside);
    }

    private void Prepare(SimulatedNode machine, Configuration members, bool joins)
    {
        Context.Supervisor.ResetMachine(machine);
        Join(machine, members, joins);
        Context.Note(machine, joins ? "is made ready to join" : "is prepared to be added");
        Context.Supervisor.Reinstate(machine);
    }

    private static void Join(SimulatedNode machine, Configuration members, bool joins) => machine.JoinThrough(
        [.. members.Members.Where(member => member.Node is not null && member.PeerAddress != AddressOf(machine)).Select(member => member.PeerAddress)], joins);

    private void Request(SimulatedNode asked, MemberChange change, MemberId? removed = null)
    {
        Context.Note(asked, $"is asked to {change}");
        asked.Requests.ChangeMembers(change, answer =>
        {
            Context.Note(asked, $"answers to {change}: {answer.Error?.ToString() ?? "done"} {answer.Message}");
            if (removed is { } id && answer.Error != LutraError.OutcomeUnknown)
                Context.Supervisor.RemovalEnded(id);
            // After the event with the response, because the watch sees what was committed at its end.
            if (answer.Error is null)
                Context.Scheduler.After(TimeSpan.Zero, () => Verify(asked, change, answer));
        });
    }

    // I8: an acknowledged change is committed, and is the requested one.
    private void Verify(SimulatedNode asked, MemberChange change, MemberChangeOutcome answer)
    {
        if (!Membership.WasCommitted(answer.At, answer.Members))
            Context.Supervisor.ReportViolation($"I8: node {asked.Label} acknowledged {change}, and these members were never committed at {answer.At}");
        var isThere = answer.Members.Members.Any(member => member.Id == answer.Member);
        if (answer.Member != default && isThere == change is RemoveMember)
            Context.Supervisor.ReportViolation($"I8: node {asked.Label} acknowledged {change}, and member {answer.Member} is {(isThere ? "there" : "not there")}");
    }

    private string NameOf(Member member) => member.Label.Length > 0 && Random.Next(2) == 0 ? member.Label : member.PeerAddress;

    private string? LabelOrNone(SimulatedNode machine) => Random.Next(2) == 0 ? machine.Label : null;

    private static string AddressOf(SimulatedNode machine) => machine.Options.EffectivePeerAddress;
}
