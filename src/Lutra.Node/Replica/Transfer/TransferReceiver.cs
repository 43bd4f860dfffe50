using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Transfer;

/// <summary>
/// Receives a state from the leader: requests it piece by piece, writes and verifies the files on a stage of its own, and reports them when
/// all are durable. Resumes after a broken connection; a transfer with another id starts over.
/// </summary>
/// <param name="folder">Where the files go. It belongs to the receiver.</param>
internal sealed class TransferReceiver(IFiles files, TransferEvents events, string folder = IncomingTransfer.Folder) : IStage, IDisposable
{
    private const int FilesMax = 100_000;
    private const long FileBytesMax = 1L << 46;
    private const long SilenceMillis = 1000;

    private readonly Lock gate = new();
    private readonly Queue<TransferChunkFrame> arrived = new();
    private IncomingTransfer? wanted;
    private bool askAgain;
    private long heardMillis;

    // The transfer that the stage works on; follows wanted at the next step.
    private IncomingTransfer? current;

    public string Name => "transfer receiver";

    public StageKind Kind => StageKind.Dedicated;

    /// <summary>Called by the loop, like all other Receive methods.</summary>
    public void Receive(NodeId from, TransferBeginFrame begin, long nowMillis)
    {
        if (begin.Files.Count > FilesMax || begin.Files.Any(file => file.LengthBytes is <= 0 or > FileBytesMax))
        {
            events.Send(from, new TransferEndedFrame(begin.Transfer, "the file list is invalid"));
            return;
        }

        lock (gate)
        {
            if (wanted is not { } known || known.Id != begin.Transfer || known.Leader != from)
            {
                CoveragePoints.TransferBegunAnew.HitIf(wanted is not null);
                heardMillis = nowMillis;
                arrived.Clear();
                wanted = new IncomingTransfer(from, begin, folder);
            }
        }

        events.Wake(this);
    }

    public void Receive(NodeId from, TransferChunkFrame chunk, long nowMillis)
    {
        lock (gate)
        {
            // More than was requested.
            if (wanted is null || wanted.Id != chunk.Transfer || wanted.Leader != from || arrived.Count >= 2 * TransferSender.WindowChunks)
                return;
            heardMillis = nowMillis;
            arrived.Enqueue(chunk);
        }

        events.Wake(this);
    }

    public void Receive(NodeId from, TransferEndedFrame ended)
    {
        lock (gate)
        {
            if (wanted?.Id == ended.Transfer && wanted.Leader == from)
                wanted = null;
        }

        events.Wake(this);
    }

    /// <summary>Whether the files of this transfer stay in place until <see cref="Forget"/>, a new transfer or its end.</summary>
    public bool Holds(IncomingTransfer transfer)
    {
        lock (gate)
            return ReferenceEquals(wanted, transfer);
    }

    /// <summary>The state was installed or is not needed.</summary>
    public void Forget(IncomingTransfer transfer)
    {
        lock (gate)
        {
            if (ReferenceEquals(wanted, transfer))
                wanted = null;
        }

        events.Wake(this);
    }

    /// <summary>Drops a transfer whose state the log has reached without it; false if there is none.</summary>
    public bool ForgetUpTo(LogIndex committed)
    {
        lock (gate)
        {
            if (wanted is null || wanted.Position.Index > committed)
                return false;
            wanted = null;
        }

        events.Wake(this);
        return true;
    }

    /// <summary>Repeats the request after a silence, because a chunk may have been dropped.</summary>
    public void Tick(long nowMillis)
    {
        lock (gate)
        {
            if (wanted is null || nowMillis - heardMillis < SilenceMillis)
                return;
            CoveragePoints.TransferAskedAgain.Hit();
            heardMillis = nowMillis;
            askAgain = true;
        }

        events.Wake(this);
    }

    public bool Step()
    {
        if (current?.Phase == IncomingPhase.Syncing)
            return false;
        TransferChunkFrame? chunk = null;
        bool ask;
        IncomingTransfer? target;
        lock (gate)
        {
            target = wanted;
            if (target is null)
                arrived.Clear();
            if (current?.Phase != IncomingPhase.Verifying || !ReferenceEquals(current, target))
                arrived.TryDequeue(out chunk);
            // With chunks at hand the silence was caused by this node's disk.
            ask = askAgain && chunk is null;
            askAgain = false;
        }

        try
        {
            if (!ReferenceEquals(current, target))
                StartOver(target);
            return GoOn(chunk, ask);
        }
        catch (DiskException failure) when (current is not null)
        {
            CoveragePoints.TransferFilesFailed.Hit();
            // The files are not in use yet: drops them. The leader starts over if the core still needs the state.
            GiveUp(current, failure.Message);
            return true;
        }
    }

    /// <summary>Called when no stage runs any more.</summary>
    public void Dispose()
    {
        current?.Dispose();
        wanted?.Dispose();
    }

    private bool GoOn(TransferChunkFrame? chunk, bool ask)
    {
        if (current is not { IsComplete: false } transfer)
            return false;
        if (transfer.Phase == IncomingPhase.Verifying)
        {
            if (transfer.Verify(files))
                FileCompleted(transfer);
            return true;
        }

        if (chunk is not null)
            Write(transfer, chunk);
        if (transfer.Phase == IncomingPhase.Writing && (ask || (chunk is not null && transfer.ChunksToCome == 0)))
            Ask(transfer);
        return chunk is not null;
    }

    private void Write(IncomingTransfer transfer, TransferChunkFrame chunk)
    {
        var file = transfer.Files[transfer.File];
        if (chunk.Transfer != transfer.Id || chunk.File != transfer.File || chunk.OffsetBytes != transfer.OffsetBytes
            || chunk.Bytes.Length > file.LengthBytes - transfer.OffsetBytes)
        {
            CoveragePoints.TransferChunkDoubled.Hit();
            return; // Sent before a connection broke, and again after it.
        }

        transfer.ChunksToCome--;
        transfer.Open ??= files.Create(transfer.CurrentPath);
        transfer.Open.Write(chunk.Bytes.Span, transfer.OffsetBytes);
        transfer.OffsetBytes += chunk.Bytes.Length;
        if (transfer.OffsetBytes == file.LengthBytes)
            Sync(transfer, transfer.Open);
    }

    private void Sync(IncomingTransfer transfer, IFile file)
    {
        transfer.Phase = IncomingPhase.Syncing;
        files.Submit(new DiskRequest(file, ReadOnlyMemory<byte>.Empty, 0, Sync: true, failure =>
        {
            transfer.Dispose();
            if (failure is not null)
                GiveUp(transfer, failure.Message);
            transfer.Phase = failure is null ? IncomingPhase.Verifying : IncomingPhase.Writing;
            events.Wake(this);
        }));
    }

    private void FileCompleted(IncomingTransfer transfer)
    {
        if (!transfer.IsComplete)
        {
            if (transfer.ChunksToCome == 0)
                Ask(transfer);
            return;
        }

        files.SyncDirectory(folder);
        Ask(transfer);
        events.Received(transfer);
    }

    private void Ask(IncomingTransfer transfer)
    {
        transfer.ChunksToCome = TransferSender.ChunksPerRequest;
        events.SendLater(transfer.Leader, new TransferWantedFrame(transfer.Id, transfer.File, transfer.OffsetBytes));
    }

    private void GiveUp(IncomingTransfer transfer, string reason)
    {
        events.SendLater(transfer.Leader, new TransferEndedFrame(transfer.Id, reason));
        Forget(transfer);
    }

    private void StartOver(IncomingTransfer? target)
    {
        current?.Dispose();
        current = target;
        files.CreateDirectory(folder);
        foreach (var name in files.List(folder))
            files.Delete($"{folder}/{name}");
        if (target is not null)
            Ask(target);
    }
}
