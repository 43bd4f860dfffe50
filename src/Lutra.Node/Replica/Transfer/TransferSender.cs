using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Transfer;

/// <summary>
/// Sends the state to followers that need entries no longer in the log. Tables are immutable, so writes continue meanwhile. Files are read
/// on a stage of its own; everything else is loop only.
/// </summary>
/// <param name="aborted">Gets the end of a transfer whose files are damaged, from the stage.</param>
internal sealed class TransferSender(
    TableStore tables, RaftNode raft, PeerConnections peers, ConfigurationHistory configurations, Random random, NodeTuning tuning,
    TransferEvents events, Action<NodeId, TransferEndedFrame> aborted)
    : IStage, IDisposable
{
    /// <summary>The receiver acknowledges after this many chunks.</summary>
    public const int ChunksPerRequest = 4;

    /// <summary>The chunks in flight. They fit into <see cref="PeerOptions.BulkQueueBytesMax"/>.</summary>
    public const int WindowChunks = 16;

    // For a transfer that has nothing to resume.
    private const long IdleTimeoutMillis = 15_000;

    private readonly SortedDictionary<NodeId, OutgoingTransfer> transfers = [];
    // To members that asked for the state themselves; the core knows nothing of them.
    private readonly SortedDictionary<NodeId, OutgoingTransfer> given = [];
    private readonly SortedDictionary<NodeId, (ulong Transfer, LogIndex Commit)> asked = [];
    private readonly Dictionary<NodeId, int> attempts = [];
    // The last progress of connected followers that have not responded since their transfer ended.
    private readonly Dictionary<NodeId, long> silentSince = [];
    private readonly Lock gate = new();
    private readonly Queue<OutgoingTransfer> toRead = new();

    public string Name => "transfer sender";

    public StageKind Kind => StageKind.Dedicated;

    public TransferBackoff Backoff { get; } = new();

    /// <summary>The transfer that the core requested for a follower, or null.</summary>
    public OutgoingTransfer? To(NodeId follower) => transfers.GetValueOrDefault(follower);

    /// <summary>The transfers that a follower has begun since it last had everything that the tables contain.</summary>
    public int AttemptsOf(NodeId follower) => attempts.GetValueOrDefault(follower);

    /// <summary>When the follower last made progress. Starting over is none.</summary>
    public long ProgressMillisOf(OutgoingTransfer transfer) => silentSince.GetValueOrDefault(transfer.Follower, transfer.Window.ProgressMillis);

    /// <summary>Whether there is a transfer that the follower has not installed yet.</summary>
    public bool IsNeededBy(NodeId follower) => To(follower) is { } transfer && IsBehind(follower, transfer.Tables.Applied.Index);

    /// <summary>
    /// The core wants <paramref name="follower"/> to have the state. A useful transfer continues, but this does not count as progress: the
    /// core repeats the request even for a dead follower, and the tables would be kept forever.
    /// </summary>
    public void Start(NodeId follower, LogPosition logStart, long nowMillis)
    {
        if (To(follower)?.Tables.Applied.Index < logStart.Index)
        {
            CoveragePoints.TransferOvertakenByCut.Hit();
            End(follower);
        }

        if (!transfers.TryGetValue(follower, out var transfer))
        {
            var set = tables.PinTables();
            transfer = new OutgoingTransfer((ulong)random.NextInt64(), follower, set, configurations.At(set.Applied.Index), tuning.TransferChunkBytes, nowMillis);
            transfers.Add(follower, transfer);
        }

        raft.SnapshotStarted(follower, transfer.Tables.Applied, transfer.Configuration);
        events.Send(follower, transfer.Begin(raft.Term));
    }

    /// <summary>A member needs a state to replace its damaged tables. It asks again until this node has one that is new enough.</summary>
    public void Give(NodeId member, StateWantedFrame wanted, long nowMillis)
    {
        if (given.TryGetValue(member, out var transfer) && transfer.Id == wanted.Transfer)
        {
            events.Send(member, transfer.Begin(raft.Term));
            return;
        }
        // Without the other one's vote there may be no leader to say so.
        raft.CommittedElsewhere(wanted.Committed);
        var atLeast = wanted.AtLeast == StateWantedFrame.AllCommitted ? CommittedWhenAsked(member, wanted.Transfer) : wanted.AtLeast;
        if (Backoff.Delays(member, nowMillis))
            return;
        if (atLeast is not { } index || tables.Applied.Index < index || tables.Applied == LogPosition.Zero)
            return;
        if (tables.Durable.Index < index || tables.Durable == LogPosition.Zero)
        {
            tables.RequestFlush();
            return;
        }

        CoveragePoints.StateGiven.Hit();
        transfer?.Dispose();
        var set = tables.PinTables();
        given[member] = transfer = new OutgoingTransfer(wanted.Transfer, member, set, configurations.At(set.Applied.Index), tuning.TransferChunkBytes, nowMillis);
        events.Send(member, transfer.Begin(raft.Term));
    }

    public void Receive(NodeId from, TransferWantedFrame wanted, long nowMillis)
    {
        if (Find(from, wanted.Transfer) is not { } transfer)
        {
            CoveragePoints.TransferAskedAfterItsEnd.Hit();
            events.Send(from, new TransferEndedFrame(wanted.Transfer, "the transfer is no longer active"));
            return;
        }

        CoveragePoints.TransferHasEverything.HitIf(wanted.File == transfer.Tables.Files.Count);
        if (wanted.File == transfer.Tables.Files.Count)
            Backoff.Reset(from);
        if (!transfer.Window.HasStarted && transfer == To(from))
            attempts[from] = AttemptsOf(from) + 1;
        silentSince.Remove(from);
        transfer.Window.Acknowledge(wanted.File, wanted.OffsetBytes, peers.QueuedChunkBytes(from) > 0, peers.DeliveredMs(from), nowMillis);
        Schedule(transfer);
        events.Wake(this);
    }

    /// <summary>The connection with a member ended, and with it the chunks in flight.</summary>
    public void Lost(NodeId member)
    {
        silentSince.Remove(member);
        Backoff.Reset(member);
        transfers.GetValueOrDefault(member)?.Window.Interrupt();
        given.GetValueOrDefault(member)?.Window.Interrupt();
    }

    public void Receive(NodeId from, TransferEndedFrame ended, long nowMillis)
    {
        if (Find(from, ended.Transfer) is not { } transfer)
            return;
        Backoff.Failed(from, transfer.Window.AcknowledgedBytes, nowMillis);
        if (transfer == To(from))
            Fail(from);
        else
            EndGiven(from);
    }

    /// <summary>Ends transfers that are installed, useless or without progress, and all of them if this node no longer leads.</summary>
    public void Tick(LogPosition logStart, long nowMillis)
    {
        foreach (var (follower, transfer) in transfers.ToArray())
        {
            if (raft.Role != RoleName.Leader)
            {
                CoveragePoints.TransferEndedWithLeadership.Hit();
                End(follower);
            }
            else if (!IsNeededBy(follower))
                End(follower);
            else if (transfer.Window.HasStarted && transfer.Tables.Applied.Index < logStart.Index)
                Fail(follower);
            else if (nowMillis - transfer.Window.ProgressMillis
                > (transfer.Window.HasStarted ? tuning.CatchUpIdleMillisMax : IdleTimeoutMillis))
            {
                CoveragePoints.TransferMadeNoProgress.Hit();
                Fail(follower);
            }
        }

        foreach (var follower in attempts.Keys)
        {
            if (!IsBehind(follower, tables.Durable.Index))
                attempts.Remove(follower);
        }

        foreach (var follower in silentSince.Keys)
        {
            if (!IsBehind(follower, logStart.Index))
                silentSince.Remove(follower);
        }

        foreach (var (member, transfer) in given.ToArray())
        {
            if (nowMillis - transfer.Window.ProgressMillis > IdleTimeoutMillis)
                EndGiven(member);
        }
    }

    /// <summary>Reads one chunk. Transfers take turns.</summary>
    public bool Step()
    {
        OutgoingTransfer? transfer;
        lock (gate)
        {
            if (!toRead.TryDequeue(out transfer))
                return false;
        }

        if (transfer.Window.TakeChunk() is not { } chunk || !transfer.TryBeginReading())
            return true;
        byte[] bytes;
        try
        {
            bytes = transfer.Read(chunk);
        }
        catch (DamagedFileException damage)
        {
            tables.ReportDamage(damage);
            aborted(transfer.Follower, new TransferEndedFrame(transfer.Id, "the sender's data is corrupt"));
            return true;
        }
        finally
        {
            transfer.EndReading();
        }

        events.SendLater(transfer.Follower, new TransferChunkFrame(transfer.Id, chunk.File, chunk.OffsetBytes, bytes));
        Schedule(transfer);
        return true;
    }

    public void Dispose()
    {
        foreach (var transfer in transfers.Values.Concat(given.Values))
            transfer.Dispose();
        transfers.Clear();
        given.Clear();
    }

    /// <summary>Null if this node does not know what is committed.</summary>
    private LogIndex? CommittedWhenAsked(NodeId member, ulong transfer)
    {
        if (!raft.CommittedInTerm)
            return null;
        if (!asked.TryGetValue(member, out var first) || first.Transfer != transfer)
            asked[member] = first = (transfer, raft.Commit);
        return first.Commit;
    }

    private OutgoingTransfer? Find(NodeId member, ulong id) =>
        transfers.TryGetValue(member, out var transfer) && transfer.Id == id ? transfer
        : given.TryGetValue(member, out transfer) && transfer.Id == id ? transfer
        : null;

    private bool IsBehind(NodeId follower, LogIndex index) => raft.Status.Followers.Any(each => each.Node == follower && each.Matched < index);

    private void Schedule(OutgoingTransfer transfer)
    {
        lock (gate)
        {
            if (!toRead.Contains(transfer))
                toRead.Enqueue(transfer);
        }
    }

    private void EndGiven(NodeId member)
    {
        if (given.Remove(member, out var transfer))
            transfer.Dispose();
    }

    private void Fail(NodeId follower)
    {
        End(follower);
        raft.SnapshotFailed(follower);
    }

    private void End(NodeId follower)
    {
        if (!transfers.Remove(follower, out var transfer))
            return;
        if (peers.HelloOf(follower) is not null)
            silentSince.TryAdd(follower, transfer.Window.ProgressMillis);
        transfer.Dispose();
    }
}
