using Lutra.Abstractions.Text;
using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// Runs membership changes at the leader, one at a time and in order. Each is answered once it is committed and no longer joint. Transfers
/// of leadership share the queue, because nothing may be appended meanwhile. Loop only.
/// </summary>
/// <param name="refusalOfJoining">Applies the <see cref="JoinRule"/> to a peer address.</param>
internal sealed class MemberChanges(
    RaftNode raft, PeerConnections peers, NodeClock clock, Random random, long timeoutMillis, Func<string, string?> refusalOfJoining)
{
    public const int WaitingMax = 64;

    private const string Busy = "Another membership change is in progress.";
    private const string Unproved = "A majority of the remaining voters has not caught up with the log.";

    private readonly Queue<Waiting> waiting = [];
    private UnderWay? underWay;

    /// <summary>Nothing is queued or running, so the leader may make changes of its own.</summary>
    public bool IsIdle => waiting.Count == 0 && underWay is null;

    /// <param name="isRepeated">The change was sent before, to this leader or another.</param>
    /// <param name="answered">Called once with the result.</param>
    public void Submit(MemberChange change, bool isRepeated, Action<MemberChangeOutcome> answered)
    {
        if (raft.Role != RoleName.Leader)
            answered(MemberChangeOutcome.AskAgain("This node is not the leader."));
        else if (change is AdmitNode admit && refusalOfJoining(admit.PeerAddress) is { } refusal)
            answered(MemberChangeOutcome.Refuse(LutraError.ChangeRefused, refusal));
        else if (waiting.Count >= WaitingMax)
            answered(MemberChangeOutcome.Refuse(LutraError.Overloaded,
                $"Too many pending membership changes (the limit is {WaitingMax}). Nothing was changed; try again later."));
        else
            waiting.Enqueue(new Waiting(change, isRepeated, answered, clock.NowMillis + timeoutMillis, new MajorityProof(raft, peers)));
    }

    /// <summary>Called after each batch of inputs: answers the finished change and starts the next.</summary>
    public void Flush()
    {
        if (underWay is not null)
            Follow(underWay);
        while (underWay is null && waiting.TryPeek(out var next))
        {
            if (raft.Role != RoleName.Leader)
                waiting.Dequeue().Answered(MemberChangeOutcome.AskAgain("This node is no longer the leader."));
            else if (clock.NowMillis >= next.DeadlineMillis)
                waiting.Dequeue().Answered(MemberChangeOutcome.AskAgain(next.Proof.IsPending ? Unproved : Busy));
            else if (Begin(next))
                waiting.Dequeue();
            else
                return;
        }
    }

    /// <returns>False: not possible yet.</returns>
    private bool Begin(Waiting next)
    {
        if (next.Change is MoveLeader move)
            return BeginMove(next, move);
        if (next.Change is AdmitNode admit && IsFromBeforeItsRemoval(admit))
        {
            CoveragePoints.StaleRequestToJoinRefused.Hit();
            next.Answered(MemberChangeOutcome.AskAgain("The membership changed after the join request. The node retries automatically unless it has been removed."));
            return true;
        }

        var plan = new MemberPlanner(raft.Configuration, next.IsRepeated, node => node == raft.Id ? peers.Own : peers.HelloOf(node), random)
            .Plan(next.Change);
        if (plan.Error is { } error)
        {
            next.Answered(MemberChangeOutcome.Refuse(error, plan.Message!));
            return true;
        }

        if (plan.Target is null)
        {
            // The configuration that already has the change may not be committed yet.
            if (!IsSettled)
                return false;
            next.Answered(Done(plan.Member, changed: next.IsRepeated));
            return true;
        }

        var target = MemberAttributes.Complete(raft.Configuration, plan.Target, node => node == raft.Id ? peers.Own : peers.HelloOf(node));
        var result = next.Proof.Propose(target);
        switch (result.Outcome)
        {
            case ProposeOutcome.Appended:
                underWay = new UnderWay(next, plan.Member, result.Position, null);
                return true;
            case ProposeOutcome.ConfigurationInvalid:
                next.Answered(MemberChangeOutcome.Refuse(LutraError.ChangeRefused, $"The change is refused: {result.Reason}."));
                return true;
            default:
                return false;
        }
    }

    // A removed node ends and never returns with the same id. Added again, it would be a member that nobody can reach.
    private bool IsFromBeforeItsRemoval(AdmitNode admit) =>
        raft.Configuration.MemberOf(admit.Node) is null && raft.MayHaveBeenMemberSince(admit.Node, admit.AsOf);

    private bool BeginMove(Waiting next, MoveLeader move)
    {
        var target = move.To is null ? null : MemberPlanner.Find(raft.Configuration, move.To);
        if (move.To is not null && target is null)
        {
            next.Answered(MemberChangeOutcome.Refuse(LutraError.MemberNotFound, $"Member '{PrintableText.Of(move.To)}' does not exist."));
            return true;
        }

        if (target is { Role: not MemberRole.Voter })
        {
            next.Answered(MemberChangeOutcome.Refuse(LutraError.ChangeRefused, $"Member {MemberPlanner.NameOf(target)} is not a voter and cannot become the leader."));
            return true;
        }

        if (target is not null && target.Node == raft.Id)
        {
            next.Answered(Done(target.Id, changed: next.IsRepeated));
            return true;
        }

        if (!raft.CommittedInTerm || raft.IsTransferring || !IsSettled)
            return false;
        if (!raft.TransferLeadership(target?.Node))
        {
            next.Answered(MemberChangeOutcome.Refuse(LutraError.ChangeRefused, "No other voter is reachable to take over as the leader."));
            return true;
        }

        underWay = new UnderWay(next, default, new LogPosition(raft.Last.Index, raft.Term), target?.Node);
        return true;
    }

    private void Follow(UnderWay change)
    {
        if (change.Asked.Change is MoveLeader)
            FollowMove(change);
        else if (raft.Term == change.Position.Term && raft.Commit >= change.Position.Index && IsSettled)
            End(change, Done(change.Member, changed: true));
        else if (raft.Role != RoleName.Leader || raft.Term != change.Position.Term)
            End(change, MemberChangeOutcome.AskAgain("The leader changed before the change was known to be committed."));
    }

    private void FollowMove(UnderWay change)
    {
        if (raft.Role == RoleName.Leader && raft.Term == change.Position.Term)
        {
            if (!raft.IsTransferring)
                End(change, MemberChangeOutcome.Refuse(LutraError.ChangeRefused, "The leadership transfer timed out after one election timeout. The old one is still the leader. Check the target with 'lutra status' and try again."));
        }
        else if (raft.Leader is { } leader)
        {
            End(change, change.Successor is { } wanted && wanted != leader
                ? MemberChangeOutcome.Refuse(LutraError.ChangeRefused, "The leadership transfer failed: a different node was elected.")
                : Done(default, changed: true));
        }
    }

    private void End(UnderWay change, MemberChangeOutcome answer)
    {
        underWay = null;
        change.Asked.Answered(answer);
    }

    private MemberChangeOutcome Done(MemberId member, bool changed) =>
        new(null, null, member, changed, raft.Leader, raft.ConfigurationIndex, raft.Configuration);

    /// <summary>The current configuration is committed and not joint.</summary>
    private bool IsSettled => !raft.Configuration.IsJoint && raft.ConfigurationIndex <= raft.Commit;

    private sealed record Waiting(
        MemberChange Change, bool IsRepeated, Action<MemberChangeOutcome> Answered, long DeadlineMillis, MajorityProof Proof);

    private sealed record UnderWay(Waiting Asked, MemberId Member, LogPosition Position, NodeId? Successor);
}
