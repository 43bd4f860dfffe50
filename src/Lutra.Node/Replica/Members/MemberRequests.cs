using Lutra.Node.Formation;
using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Raft;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// Sends membership changes of this node's clients to the leader. All changes are idempotent, so unanswered ones are retried until their
/// deadline. Loop only.
/// </summary>
internal sealed class MemberRequests(RaftNode raft, MemberChanges changes, PeerConnections peers, NodeClock clock, LutraNodeOptions options, RequestNumbers numbers)
{
    public const int WaitingMax = 64;

    private readonly List<Request> requests = [];

    public void Submit(ClientMemberChange change)
    {
        if (requests.Count >= WaitingMax)
            change.Answered(MemberChangeOutcome.Refuse(LutraError.Overloaded, $"Too many pending membership changes (the limit is {WaitingMax}). Nothing was changed; try again later."));
        else
            requests.Add(new Request(change, Known(change.Change)) { Own = OwnIn(change.Change) });
    }

    /// <summary>A follower's request.</summary>
    public void Receive(NodeId from, MemberChangeFrame frame) => changes.Submit(
        frame.Change, frame.IsRepeated, answer => peers.Send(from, new MemberChangeOutcomeFrame(frame.Request, answer)));

    public void Receive(MemberChangeOutcomeFrame reply) => Answered(reply.Request, reply.Answer);

    /// <summary>Called after each batch of inputs.</summary>
    public void Flush()
    {
        foreach (var request in requests.ToArray())
        {
            if (request.Answer is not null)
                FinishOnceKnownHere(request);
            else if (request.Number is null && raft.Leader is { } leader && clock.NowMillis >= request.AskAtMillis)
            {
                if (request is { Asked: AdmitNode, WasAsked: true })
                {
                    // The joining node retries by itself. A retry from here could add it again after it was removed.
                    End(request, MemberChangeOutcome.AskAgain(request.Problem ?? "The leader did not respond."));
                }
                else if (request is { Asked: MoveLeader { To: null }, AskedOf: { } before } && before != leader)
                {
                    // A retry would make the new leader hand over again.
                    End(request, new MemberChangeOutcome(null, null, default, true, leader, raft.ConfigurationIndex, raft.Configuration));
                }
                else
                {
                    Ask(request, leader);
                }
            }
        }
    }

    /// <summary>Sends unanswered requests to the new leader.</summary>
    public void LeaderChanged()
    {
        foreach (var request in requests)
            request.Number = null;
    }

    /// <summary>
    /// This node learned that it was removed. Answers its clients that requested the removal, because the leader's answer may be lost:
    /// members no longer keep connections to this node.
    /// </summary>
    public void Removed(Removal removal)
    {
        foreach (var request in requests.ToArray())
        {
            if (request.Own is { } own)
                End(request, new MemberChangeOutcome(null, null, own, true, raft.Leader, removal.At, removal.Members));
        }
    }

    public void Tick(long nowMillis)
    {
        foreach (var request in requests.ToArray())
        {
            if (request.Number is not null && nowMillis - request.AskedMillis >= 2 * options.ElectionTimeoutMillis)
                request.Number = null;
            if (nowMillis >= request.Change.DeadlineMillis)
                End(request, request.Answer ?? Overdue(request));
        }
    }

    public void Stop()
    {
        foreach (var request in requests.ToArray())
            End(request, request.Answer ?? (request.WasAsked ? Unknown("The node is stopping.") : MemberChangeOutcome.Refuse(LutraError.Stopped, "The node is stopping. Nothing was changed.")));
    }

    private void Ask(Request request, NodeId leader)
    {
        var number = numbers.Next();
        var isRepeated = request.WasAsked;
        (request.Number, request.AskedMillis, request.AskedOf) = (number, clock.NowMillis, leader);
        if (leader == raft.Id)
            changes.Submit(request.Asked, isRepeated, answer => Answered(number, answer));
        else
            peers.Send(leader, new MemberChangeFrame(number, isRepeated, request.Asked));
    }

    private void Answered(ulong number, MemberChangeOutcome answer)
    {
        if (requests.Find(request => request.Number == number) is not { } request)
            return;
        if (answer.Error == LutraError.Unavailable)
        {
            request.Number = null;
            request.Problem = answer.Message;
            request.AskAtMillis = clock.NowMillis + options.HeartbeatIntervalMillis;
        }
        else if (answer.Error is not null)
            End(request, answer);
        else
        {
            request.Answer = answer;
            FinishOnceKnownHere(request);
        }
    }

    /// <summary>Waits until this node has applied the change too, unless it is no longer a member.</summary>
    private void FinishOnceKnownHere(Request request)
    {
        var answer = request.Answer!;
        var isKnown = request.Asked is MoveLeader
            ? raft.Leader == answer.Leader
            : raft.ConfigurationIndex >= answer.At && raft.Commit >= answer.At;
        if (isKnown || answer.Members.MemberOf(raft.Id) is null)
            End(request, answer);
    }

    private void End(Request request, MemberChangeOutcome answer)
    {
        requests.Remove(request);
        request.Change.Answered(answer);
    }

    private static MemberChangeOutcome Overdue(Request request)
    {
        var why = request.Problem ?? "Timed out waiting for the leader: a majority may be down.";
        return request.WasAsked ? Unknown(why) : MemberChangeOutcome.AskAgain($"{why} Nothing was changed.");
    }

    private static MemberChangeOutcome Unknown(string why) => MemberChangeOutcome.Refuse(
        LutraError.OutcomeUnknown, $"{why} The change may or may not have been applied. Check 'lutra member list', or retry, which is safe.");

    /// <summary>Replaces names by member ids, so that a retry does not affect another member with the same name.</summary>
    private MemberChange Known(MemberChange change) => change switch
    {
        RemoveMember remove => remove with { Member = IdOf(remove.Member) },
        ReplaceMember replace => replace with { Member = IdOf(replace.Member) },
        MoveMember move => move with { Member = IdOf(move.Member) },
        _ => change,
    };

    /// <summary>This node's member id if it is to be removed, else null.</summary>
    private MemberId? OwnIn(MemberChange change) =>
        change is RemoveMember remove && MemberPlanner.Find(raft.Configuration, remove.Member) is { } member && member.Node == raft.Id ? member.Id : null;

    private string IdOf(string name) => MemberPlanner.Find(raft.Configuration, name)?.Id.ToString() ?? name;

    private sealed class Request(ClientMemberChange change, MemberChange asked)
    {
        public ClientMemberChange Change { get; } = change;

        /// <summary>The change as it is sent to the leader.</summary>
        public MemberChange Asked { get; } = asked;

        /// <summary>This node's member id if the request removes this node, else null.</summary>
        public MemberId? Own { get; init; }

        /// <summary>The number of the unanswered request; null if it must be sent.</summary>
        public ulong? Number { get; set; }

        /// <summary>The node that it was last sent to.</summary>
        public NodeId? AskedOf { get; set; }

        public bool WasAsked => AskedOf is not null;

        public long AskedMillis { get; set; }

        public long AskAtMillis { get; set; }

        public string? Problem { get; set; }

        /// <summary>The result, kept until this node has applied the change.</summary>
        public MemberChangeOutcome? Answer { get; set; }
    }
}
