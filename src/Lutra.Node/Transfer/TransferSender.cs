using Lutra.Node.Peers;
using Lutra.Raft;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Node.Transfer;

/// <summary>
/// Sends the state to followers that need entries no longer in the log. Tables are immutable, so writes continue meanwhile. Files are read
/// on a background stage; everything else is loop only.
/// </summary>
internal sealed class TransferSender(
    TableStore tables, RaftNode raft, ConfigurationHistory configurations, Random random, int chunkBytes, TransferEvents events) : IStage, IDisposable
{
    public const int ChunksPerRequest = 4;
    private const long PatienceMillis = 15_000;

    private readonly SortedDictionary<NodeId, OutgoingTransfer> transfers = [];
    // To members that asked for the state themselves; the core knows nothing of them.
    private readonly SortedDictionary<NodeId, OutgoingTransfer> given = [];
    private readonly SortedDictionary<NodeId, (ulong Transfer, LogIndex Commit)> asked = [];
    private readonly Lock gate = new();
    private readonly Queue<(OutgoingTransfer Transfer, int File, long OffsetBytes)> toRead = new();

    public string Name => "transfer sender";

    public StageKind Kind => StageKind.Dedicated;

    /// <summary>
    /// The core wants <paramref name="follower"/> to have the state. A useful transfer continues, but this does not count as progress: the
    /// core repeats the request even for a dead follower, and the tables would be kept forever.
    /// </summary>
    public void Start(NodeId follower, LogPosition logStart, long nowMillis)
    {
        if (transfers.TryGetValue(follower, out var transfer) && transfer.Tables.Applied.Index < logStart.Index)
        {
            CoveragePoints.TransferOvertakenByCut.Hit();
            End(follower);
        }
        if (!transfers.TryGetValue(follower, out transfer))
        {
            var set = tables.PinTables();
            transfer = new OutgoingTransfer((ulong)random.NextInt64(), follower, set, configurations.At(set.Applied.Index), nowMillis);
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
        given[member] = transfer = new OutgoingTransfer(wanted.Transfer, member, set, configurations.At(set.Applied.Index), nowMillis);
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

        transfer.ProgressMillis = nowMillis;
        if (wanted.File < 0 || wanted.File >= transfer.Tables.Files.Count || wanted.OffsetBytes < 0
            || wanted.OffsetBytes > transfer.Tables.Files[wanted.File].LengthBytes)
        {
            CoveragePoints.TransferHasEverything.Hit();
            return; // It has everything; the core hears of it when it is installed.
        }
        lock (gate)
            toRead.Enqueue((transfer, wanted.File, wanted.OffsetBytes));
        events.Wake(this);
    }

    public void Receive(NodeId from, TransferEndedFrame ended)
    {
        if (transfers.TryGetValue(from, out var transfer) && transfer.Id == ended.Transfer)
            Fail(from);
        else if (given.TryGetValue(from, out transfer) && transfer.Id == ended.Transfer)
            EndGiven(from);
    }

    /// <summary>Ends transfers without progress, and all of them if this node no longer leads.</summary>
    public void Tick(long nowMillis)
    {
        foreach (var (follower, transfer) in transfers.ToArray())
        {
            if (raft.Role != RoleName.Leader)
            {
                CoveragePoints.TransferEndedWithLeadership.Hit();
                End(follower);
            }
            else if (nowMillis - transfer.ProgressMillis > PatienceMillis)
            {
                CoveragePoints.TransferMadeNoProgress.Hit();
                Fail(follower);
            }
        }

        foreach (var (member, transfer) in given.ToArray())
        {
            if (nowMillis - transfer.ProgressMillis > PatienceMillis)
                EndGiven(member);
        }
    }

    public bool Step()
    {
        OutgoingTransfer transfer;
        int file;
        long offsetBytes;
        lock (gate)
        {
            if (!toRead.TryDequeue(out var next))
                return false;
            (transfer, file, offsetBytes) = next;
        }

        if (!transfer.TryBeginReading())
            return true; // It ended while this waited.
        try
        {
            SendChunks(transfer, file, offsetBytes);
        }
        finally
        {
            transfer.EndReading();
        }

        return true;
    }

    private void SendChunks(OutgoingTransfer transfer, int file, long offsetBytes)
    {
        for (var chunk = 0; chunk < ChunksPerRequest; chunk++)
        {
            var source = transfer.Tables.Files[file];
            var bytes = new byte[Math.Min(chunkBytes, source.LengthBytes - offsetBytes)];
            transfer.Tables.Read(source, bytes, offsetBytes);
            events.SendLater(transfer.Follower, new TransferChunkFrame(transfer.Id, file, offsetBytes, bytes));
            offsetBytes += bytes.Length;
            if (offsetBytes < source.LengthBytes)
                continue;
            if (++file == transfer.Tables.Files.Count)
                break;
            offsetBytes = 0;
        }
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
        if (transfers.Remove(follower, out var transfer))
            transfer.Dispose();
    }
}
