using Lutra.Keyspace.Commands;
using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Apply;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Maintenance;
using Lutra.Raft;

namespace Lutra.Node.Replica.Requests;

/// <summary>
/// Sends writes to the leader: appends them here, forwards them, or holds them for a while if no leader is known. A write is sent again
/// only when it is certain that the earlier attempt can never be applied. Loop only.
/// </summary>
internal sealed class Proposals(
    RaftNode raft, SpaceMonitor room, PeerConnections peers, PendingWrites pending, Func<long> queuedBytes, NodeClock clock,
    LutraNodeOptions options, RequestNumbers numbers)
{
    private const int ForwardBytesMax = 1024 * 1024;
    private const string NotAccepted = "Leadership is changing, or the leader is busy. Nothing was changed.";

    private readonly Queue<(ClientWrite Write, long SinceMillis)> withoutLeader = new();
    private readonly List<ClientWrite> toForward = [];
    private readonly Dictionary<ulong, ulong[]> forwarded = [];
    private readonly List<ClientWrite> scratch = [];

    // Refused during a change of leadership, or until the use of a quota is estimated. They are sent again to the next leader, or after
    // a while.
    private readonly List<ClientWrite> deferred = [];
    private long resendMillis;
    private Term resentBefore;
    private bool wasTransferring;

    // Refused while the leader collects garbage. They are sent again at each tick.
    private readonly List<ClientWrite> withoutSpace = [];
    private volatile bool awaitsSpace;

    /// <summary>Writes of this node are waiting for space. Thread-safe.</summary>
    public bool AwaitsSpace => awaitsSpace;

    public bool HasWrites => pending.Count + withoutLeader.Count + toForward.Count + deferred.Count + withoutSpace.Count > 0;

    public void Submit(ClientWrite write)
    {
        write.PostponedBecause = null;

        // Later writes must not take the space for which earlier ones wait.
        if (withoutSpace.Count > 0 && MayWaitForSpace(write) && !CommandCodec.IsRevert(write.Command.Span)
            && Growth.Needs(CommandCodec.Decode(write.Command).Command))
            withoutSpace.Add(write);
        else if (raft.Role == RoleName.Leader && !raft.IsTransferring)
            AppendHere(write);
        else if (raft.Leader is { } leader && leader != raft.Id)
            toForward.Add(write);
        else
        {
            CoveragePoints.WriteWaitsForLeader.Hit();
            withoutLeader.Enqueue((write, clock.NowMillis));
        }
    }

    /// <summary>Passes a command for which no client waits to the leader, once. It may be lost or refused without notice.</summary>
    public void Offer(byte[] command)
    {
        var frame = new ProposeFrame(numbers.Next(), raft.Term, [command]);
        if (raft.Role == RoleName.Leader)
            AppendFor(frame, command);
        else if (raft.Leader is { } leader)
            peers.Send(leader, frame);
    }

    /// <summary>Called after each batch of inputs: sends gathered writes in one frame.</summary>
    public void Flush()
    {
        wasTransferring = raft.IsTransferring;
        if (pending.AppliedTerm is var applied && applied > resentBefore)
            DeferLost(applied);
        if (deferred.Count > 0 && clock.NowMillis >= resendMillis)
            Resend(deferred);

        // The leader may have changed since they were gathered.
        if (toForward.Count > 0 && (raft.Leader is null || raft.Leader == raft.Id))
            Resend(toForward);
        if (withoutLeader.Count > 0 && raft.Leader is not null && !raft.IsTransferring)
        {
            for (var left = withoutLeader.Count; left > 0; left--)
                Submit(withoutLeader.Dequeue().Write);
        }

        var first = 0;
        while (first < toForward.Count)
            first = ForwardSome(first);
        toForward.Clear();
    }

    /// <summary>Writes forwarded by a follower.</summary>
    public void Receive(NodeId from, ProposeFrame frame)
    {
        var results = new ForwardResult[frame.Commands.Count];
        for (var at = 0; at < results.Length; at++)
            results[at] = AppendFor(frame, frame.Commands[at]);
        peers.Send(from, new ProposeReplyFrame(frame.Request, results));
    }

    public void Receive(ProposeReplyFrame reply)
    {
        if (!forwarded.Remove(reply.Request, out var numbers) || reply.Results.Count != numbers.Length)
        {
            CoveragePoints.ForwardReplyOfAnotherTime.Hit();
            return;
        }
        for (var at = 0; at < numbers.Length; at++)
        {
            // Appended writes are completed when they are applied here.
            if (reply.Results[at] is { Error: not null } refused && pending.Take(numbers[at]) is { } write)
                FailOrPostpone(write, refused);
        }
    }

    /// <summary>The leader, the term or the connection changed: later replies are ignored.</summary>
    public void LeaderChanged()
    {
        forwarded.Clear();
        resendMillis = 0;
    }

    /// <summary>
    /// This node no longer leads. Entries that it appended and does not know to be committed may still be committed by the next leader.
    /// </summary>
    public void SteppedDown(Term ledTerm)
    {
        // The successor has the whole log, and this member will soon hear from it.
        if (wasTransferring && raft.Term > ledTerm && raft.Configuration.Voters.Contains(raft.Id))
            return;
        CoveragePoints.WritesOfLostLeadership.Hit();
        var commit = raft.Commit;
        EndWhere(
            write => write.Term == ledTerm && write.Position.Index > commit,
            LutraError.OutcomeUnknown,
            "This node lost leadership before the write was known to be committed: it may or may not have been applied.");
    }

    public void Tick(long nowMillis)
    {
        awaitsSpace = withoutSpace.Count > 0;
        if (awaitsSpace)
            Resend(withoutSpace);
        pending.TakeExpired(nowMillis, options.RequestTimeoutMillis, scratch);
        CoveragePoints.WriteUnknownForTime.HitIf(scratch.Count > 0);
        foreach (var write in scratch)
            write.Failed(LutraError.OutcomeUnknown, "The write timed out: it may or may not have been applied.");
        scratch.Clear();

        for (var left = withoutLeader.Count; left > 0; left--)
        {
            var (write, sinceMillis) = withoutLeader.Dequeue();
            if (nowMillis >= write.DeadlineMillis || nowMillis - sinceMillis >= 2L * options.ElectionTimeoutMillis)
            {
                CoveragePoints.WriteFoundNoLeader.Hit();
                write.Failed(LutraError.Unavailable, "No leader is known: a majority of the members may be down. Nothing was changed.");
            }
            else
                withoutLeader.Enqueue((write, sinceMillis));
        }
    }

    /// <summary>The node stops: unsent writes are certainly not done, the others are unknown.</summary>
    public void Stop()
    {
        EndUnsent(deferred);
        Flush();
        EndUnsent(deferred);
        EndUnsent(withoutSpace);
        while (withoutLeader.TryDequeue(out var waiting))
            waiting.Write.Failed(LutraError.Stopped, "The node is stopping. Nothing was changed.");
        EndWhere(_ => true, LutraError.OutcomeUnknown,
            "The node stopped before the write was confirmed: it may or may not have been applied.");
    }

    private static void EndUnsent(List<ClientWrite> writes)
    {
        writes.ForEach(write => write.Failed(LutraError.Stopped, "The node is stopping. Nothing was changed."));
        writes.Clear();
    }

    private bool MayWaitForSpace(ClientWrite write) =>
        clock.NowMillis < write.DeadlineMillis - options.RequestTimeoutMillis + room.WaitMillisMax;

    private void FailOrPostpone(ClientWrite write, ForwardResult refusal)
    {
        if (refusal.Error == LutraError.Unavailable)
        {
            write.PostponedBecause = refusal.Message;
            Defer(write);
            return;
        }

        if (refusal != ForwardResult.Collecting)
        {
            write.Failed(refusal.Error!.Value, refusal.Message ?? "The leader refused the command. Nothing was changed.");
            return;
        }

        if (!MayWaitForSpace(write))
        {
            write.Failed(
                LutraError.NoSpace, "The store is out of space, and is freeing what was compacted. Nothing was changed; try again.");
            return;
        }

        withoutSpace.Add(write);
        awaitsSpace = true;
    }

    private void Defer(ClientWrite write)
    {
        if (deferred.Count == 0)
            resendMillis = clock.NowMillis + options.HeartbeatIntervalMillis;
        deferred.Add(write);
    }

    private void DeferLost(Term applied)
    {
        (resentBefore, resendMillis) = (applied, 0);
        var before = deferred.Count;
        pending.TakeWhere(write => write.Term < applied, deferred);
        CoveragePoints.WriteCertainlyLost.HitIf(deferred.Count > before);
    }

    private void Resend(List<ClientWrite> writes)
    {
        ClientWrite[] taken = [.. writes];
        writes.Clear();
        foreach (var write in taken)
        {
            if (clock.NowMillis < write.DeadlineMillis)
                Submit(write);
            else
                write.Failed(LutraError.Unavailable, write.PostponedBecause ?? NotAccepted);
        }
    }

    private void AppendHere(ClientWrite write)
    {
        if (room.RefusalOf(write.Command) is { } noRoom)
        {
            CoveragePoints.WriteRefusedForSpace.Hit();
            FailOrPostpone(write, noRoom);
            return;
        }

        CommandCodec.StampTime(write.Command.Span, clock.WallMillis);
        write.Term = raft.Term;
        var result = Propose(write.Command);
        if (result.Outcome != ProposeOutcome.Appended)
        {
            var refusal = RefusalOf(result);
            write.Failed(refusal.Error!.Value, refusal.Message!);
            return;
        }

        write.Position = result.Position;
        pending.Add(write);
    }

    private ForwardResult AppendFor(ProposeFrame frame, ReadOnlyMemory<byte> received)
    {
        if (raft.Role != RoleName.Leader || raft.Term != frame.Term)
        {
            CoveragePoints.ForwardedToFormerLeader.Hit();
            return RefusalOf(new ProposeResult(ProposeOutcome.NotLeader, default, raft.Leader));
        }
        // Every node must be able to decode an entry forever, so invalid commands must not enter the log.
        var command = received.ToArray();
        try
        {
            CommandCodec.Decode(command);
        }
        catch (FormatException damaged)
        {
            return new ForwardResult(LutraError.InvalidArgument, damaged.Message);
        }

        if (room.RefusalOf(command) is { } noRoom)
            return noRoom;
        CommandCodec.StampTime(command, clock.WallMillis);
        return RefusalOf(Propose(command));
    }

    /// <summary>Followers limit their backlog by refusing appends. A leader that applies or syncs more slowly limits its own.</summary>
    private ProposeResult Propose(ReadOnlyMemory<byte> command) => queuedBytes() - options.RequestBytesMax > options.ApplyBacklogBytesMax
        ? new ProposeResult(ProposeOutcome.Overloaded, default, raft.Id)
        : raft.Propose(command);

    private int ForwardSome(int first)
    {
        var writes = new List<ClientWrite>();
        var bytes = 0;
        var at = first;
        for (; at < toForward.Count && (bytes == 0 || bytes + toForward[at].Command.Length <= ForwardBytesMax); at++)
        {
            writes.Add(toForward[at]);
            bytes += toForward[at].Command.Length;
        }

        var commands = new ReadOnlyMemory<byte>[writes.Count];
        for (var each = 0; each < commands.Length; each++)
        {
            var write = writes[each];
            write.Term = raft.Term;
            write.Position = default;
            commands[each] = write.Command;
            pending.Add(write);
        }

        var request = numbers.Next();
        if (raft.Leader is { } leader && peers.Send(leader, new ProposeFrame(request, raft.Term, commands)))
        {
            forwarded.Add(request, [.. writes.Select(write => write.Number)]);
            return at;
        }

        CoveragePoints.LeaderNotReachable.Hit();
        foreach (var write in writes)
        {
            if (pending.Take(write.Number) is not null)
                write.Failed(LutraError.Unavailable, "The leader is unreachable from this node or overloaded. Nothing was changed.");
        }

        return at;
    }

    private static ForwardResult RefusalOf(in ProposeResult result) => result.Outcome switch
    {
        ProposeOutcome.Appended => default,
        ProposeOutcome.NotLeader => new(LutraError.Unavailable, "Leadership is changing. Nothing was changed."),
        ProposeOutcome.Transferring => new(LutraError.Unavailable, "A leadership transfer is in progress. Nothing was changed."),
        ProposeOutcome.Overloaded => new(LutraError.Overloaded, "Too many writes are waiting to be committed. Nothing was changed; try again later."),
        ProposeOutcome.TooLarge => new(LutraError.TooLarge, "The request exceeds the maximum size of a log entry. Nothing was changed."),
        _ => new(LutraError.InvalidArgument, result.Reason ?? "The leader refused the command. Nothing was changed."),
    };

    private void EndWhere(Func<ClientWrite, bool> condition, LutraError error, string message)
    {
        pending.TakeWhere(condition, scratch);
        foreach (var write in scratch)
            write.Failed(error, message);
        scratch.Clear();
    }
}
