using Lutra.Node.Formation;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Leases;
using Lutra.Node.Replica.Maintenance;
using Lutra.Node.Replica.Members;
using Lutra.Node.Replica.State;
using Lutra.Raft;

namespace Lutra.Node.Replica.Requests;

/// <summary>
/// All requests that need the leader: those of this node's clients on their way to it, and at the leader those that followers forwarded.
/// Loop only.
/// </summary>
internal sealed class ReplicaRequests
{
    private readonly Proposals proposals;
    private readonly Reads reads;
    private readonly LeaseRequests leases;
    private readonly MemberRequests members;
    private readonly MemberChanges memberChanges;
    private readonly MemberTasks memberTasks;

    /// <param name="hello">This node's current hello.</param>
    public ReplicaRequests(
        ReplicaContext context, ReplicaStorage storage, RaftNode raft, SpaceMonitor space, StateMachine state, AutoMembership? automatic,
        Func<Hello> hello)
    {
        var (peers, clock, options) = (context.Peers, context.Node.Clock, context.Options);
        var numbers = new RequestNumbers(context.Identity.Origin);
        memberChanges = new MemberChanges(
            raft, peers, clock, context.Node.Random, options.RequestTimeoutMillis,
            address => JoinRule.RefusalOf(address, context.Node, options, storage));
        memberTasks = new MemberTasks(raft, peers, memberChanges, automatic, hello, context.Node.Random, context.Node.Tell);
        proposals = new Proposals(raft, space, peers, state.Pending, () => state.QueuedBytes, clock, options, numbers);
        reads = new Reads(raft, clock, options, numbers);
        leases = new LeaseRequests(raft, state.Leases, peers, clock, options, numbers);
        members = new MemberRequests(raft, memberChanges, peers, clock, options, numbers);
    }

    public bool HasWrites => proposals.HasWrites;

    /// <inheritdoc cref="Proposals.AwaitsSpace"/>
    public bool AwaitsSpace => proposals.AwaitsSpace;

    public void Submit(ClientWrite write) => proposals.Submit(write);

    /// <inheritdoc cref="Proposals.Offer"/>
    public void Offer(byte[] command) => proposals.Offer(command);

    public void Submit(ClientRead read) => reads.Submit(read);

    public void Submit(ClientLeaseRequest request) => leases.Submit(request);

    public void Submit(ClientMemberChange change) => members.Submit(change);

    /// <summary>False if the frame is not about a request.</summary>
    public bool Receive(NodeId from, PeerFrame frame)
    {
        switch (frame)
        {
            case ProposeFrame propose: proposals.Receive(from, propose); break;
            case ProposeReplyFrame reply: proposals.Receive(reply); break;
            case LeaseFrame questions: leases.Receive(from, questions); break;
            case LeaseReplyFrame reply: leases.Receive(reply); break;
            case MemberChangeFrame change: members.Receive(from, change); break;
            case MemberChangeOutcomeFrame answer: members.Receive(answer); break;
            default: return false;
        }

        return true;
    }

    /// <summary>Called after each batch of inputs: sends what has gathered.</summary>
    public void Flush()
    {
        proposals.Flush();
        leases.Flush();
        reads.Flush();
        members.Flush();
        memberChanges.Flush();
    }

    /// <summary>Sends the lease requests that have gathered.</summary>
    public void FlushLeases() => leases.Flush();

    /// <summary>Advances the membership change that this node carries out as the leader.</summary>
    public void FlushMemberChanges() => memberChanges.Flush();

    public void Answer(ReadAnswer answer)
    {
        if (!leases.Confirmed(answer))
            reads.Answer(answer);
    }

    /// <summary>Readers now see everything up to <paramref name="upTo"/>.</summary>
    public void Applied(LogIndex upTo) => reads.Applied(upTo);

    /// <summary>Another leader or term: unanswered requests that are safe to repeat go to the new leader.</summary>
    public void LeaderChanged()
    {
        proposals.LeaderChanged();
        reads.LeaderChanged();
        leases.LeaderChanged();
        members.LeaderChanged();
    }

    /// <summary>The connection to the leader ended: replies to forwarded writes will not come.</summary>
    public void LeaderDisconnected() => proposals.LeaderChanged();

    /// <summary>This node led in <paramref name="term"/> and no longer does.</summary>
    public void SteppedDown(Term term) => proposals.SteppedDown(term);

    /// <summary>This node was removed from the cluster.</summary>
    public void Removed(Removal removal) => members.Removed(removal);

    public void Tick(long nowMillis, bool isApplierStalled)
    {
        proposals.Tick(nowMillis);
        reads.Tick(nowMillis);
        if (isApplierStalled)
            reads.EndUnapplied(nowMillis);
        leases.Tick(nowMillis);
        members.Tick(nowMillis);
        memberTasks.Tick();
    }

    /// <summary>The node stops: ends all requests.</summary>
    public void Stop()
    {
        proposals.Stop();
        reads.Stop();
        leases.Stop();
        members.Stop();
    }
}
