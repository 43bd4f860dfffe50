using System.Diagnostics;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Recovery;
using Lutra.Storage.Log.Segments;
using Lutra.Storage.Log.Slots;
using Lutra.Storage.Measures;

namespace Lutra.Storage.Log.Writing;

/// <summary>
/// Writes the queue to disk, one request at a time: a hard state first, then a reset or a cut, then as many entries as one write takes.
/// Entries that arrive meanwhile share the next write (group commit). After the first failure it writes nothing more, because a failed sync
/// may have lost data silently.
/// </summary>
/// <remarks>
/// The log's stage owns the state while nothing is being written. <see cref="Submit"/> passes it to the request, and
/// <see cref="OnWritten"/> passes it back, so there is no lock. Only <see cref="Fail"/> and <see cref="RoomInCurrentBytes"/> are for other
/// threads.
/// </remarks>
/// <param name="wake">Schedules the writer's stage.</param>
/// <param name="termAt">The term of a durable entry, or null if that epoch is over.</param>
/// <param name="cutDone">Called when a cut of this epoch is durable.</param>
internal sealed class LogWriter(
    AppendQueue queue, DurableLog durable, SpareSegments spares, IFiles files, LogIdentity identity, LogOptions options, LogEvents events,
    LogMeasures? measures, RecoveredLog recovered, Action wake, Func<LogIndex, int, Term?> termAt, Action<LogStart, int> cutDone)
{
    private readonly SlotFile hardStateFile = recovered.HardState;
    private readonly SlotFile startFile = recovered.StartFile;
    private readonly ConfirmedBatches confirmed = recovered.Confirmed;
    private readonly BatchBuffer batch = new(identity);
    private readonly ZerosAhead zerosAhead = new();

    // Where the next batch goes. There is no segment before the first batch of a new or reset log.
    private Segment? current = recovered.Segments is [.., var newest] ? newest : null;
    private int offset = recovered.EndOffset;
    private long roomInCurrent = recovered.Segments is [.., var newest] ? newest.SizeBytes - recovered.EndOffset : 0;

    // The durable end of the log, to which the next batch is chained. Invariant: these change only when a request has succeeded.
    private ulong lastBatch = recovered.LastBatch;
    private uint lastChecksum = recovered.Link;
    private LogPosition last = recovered.Terms.Last;

    // That of the last durable reset. It lags DurableLog.Epoch while another reset waits, and what completes meanwhile is not reported.
    private int epoch;

    // The request in progress. Each of its values names the field that has the details.
    private volatile Writing writing;
    private HardState pendingHardState;
    private AppendQueue.QueuedReset? pendingReset;
    private LogStart pendingCut;
    private long batchBegan;

    // A real disk completes a request inside Submit, and the simulated one later. Only then must the stage be woken.
    private bool isInsideSubmit;

    // Set by a failure or by Close, and never cleared. It is apart from "writing", because any thread may fail the log at any time.
    private volatile bool hasStopped;

    private enum Writing
    {
        Nothing,

        /// <summary>The term and vote in <see cref="pendingHardState"/>.</summary>
        HardState,

        /// <summary>The start of an empty log that replaces this one: <see cref="pendingReset"/>.</summary>
        Reset,

        /// <summary>A later start, which drops the oldest entries: <see cref="pendingCut"/>.</summary>
        Cut,

        /// <summary>The entries in <see cref="batch"/>, since <see cref="batchBegan"/>.</summary>
        Batch,
    }

    /// <summary>Free bytes in the current segment.</summary>
    public long RoomInCurrentBytes => Interlocked.Read(ref roomInCurrent);

    private bool CanWrite => writing == Writing.Nothing && !hasStopped;

    /// <inheritdoc cref="Scheduling.IStage.Step"/>
    public bool Step()
    {
        if (!CanWrite)
            return false;
        var submitted = TrySubmitHardState() || TrySubmitReset() || TrySubmitCut() || TrySubmitEntries();
        return submitted && CanWrite && queue.HasWork;
    }

    /// <summary>Stops all writes and reports the failure once. Also called if a segment could not be created.</summary>
    public void Fail(DiskException failure)
    {
        if (!Interlocked.Exchange(ref hasStopped, true))
        {
            CoveragePoints.LogWriteFailed.Hit();
            events.Failed(failure);
        }
    }

    /// <summary>Called when no step runs any more. Closes all files even if the last sync throws.</summary>
    public void Close()
    {
        try
        {
            if (CanWrite)
                confirmed.Write(lastBatch, sync: true);
        }
        finally
        {
            hardStateFile.Dispose();
            startFile.Dispose();
            confirmed.Dispose();
            current?.File.Dispose();
            hasStopped = true;
        }
    }

    private bool TrySubmitHardState()
    {
        if (queue.TakeHardState() is not { } hardState)
            return false;
        Rule.Holds(hardState.Term >= pendingHardState.Term, "The term on disk never decreases.");
        pendingHardState = hardState;
        Span<byte> value = stackalloc byte[HardStateFile.ValueBytes];
        HardStateFile.Write(value, hardState);
        Submit(Writing.HardState, hardStateFile.Change(value, sync: true, OnWritten));
        return true;
    }

    private bool TrySubmitReset()
    {
        if (queue.TakeReset() is not { } reset)
            return false;
        pendingReset = reset;
        SubmitStart(Writing.Reset, new LogStart(spares.LastTaken + 1, 0, reset.Start, lastBatch));
        return true;
    }

    private bool TrySubmitCut()
    {
        if (queue.TakeCut() is not { } upTo || durable.FindCut(upTo) is not { } cut || termAt(cut.Start, epoch) is not { } term)
            return false;
        Rule.Holds(cut.Start <= upTo && cut.Start <= last.Index, "A cut drops only durable entries that the tables contain.");
        var start = new LogPosition(cut.Start, term);
        pendingCut = new LogStart(cut.First.Number, cut.FirstEntry?.Offset ?? 0, start, cut.First.FirstBatch - 1);
        SubmitStart(Writing.Cut, pendingCut);
        return true;
    }

    private bool TrySubmitEntries()
    {
        if (!queue.TryPeek(out var first) || !TryMakeRoom(RecordBytes(first)))
            return false;
        FillBatch(current!, first);
        batchBegan = measures?.Sync.Start() ?? 0;
        try
        {
            zerosAhead.Write(batch);
        }
        catch (DiskException failure)
        {
            Fail(failure);
            return false;
        }
        Submit(Writing.Batch, new DiskRequest(batch.Segment.File, batch.Bytes, offset, Sync: true, OnWritten));
        return true;
    }

    /// <summary>Leaves a segment that is full, or one that is damaged if a spare is ready. False if the record must wait.</summary>
    private bool TryMakeRoom(int recordBytes)
    {
        if (current is { Damage: not null } && TryBeginSegment(recordBytes))
            return true;
        if (current is not null && offset + recordBytes <= current.SizeBytes)
            return true;
        if (!TryBeginSegment(recordBytes))
        {
            // SpareSegments wakes this stage when a segment is ready.
            CoveragePoints.WriterWaitsForSegment.Hit();
            return false;
        }
        CoveragePoints.SegmentBegun.Hit();
        return true;
    }

    private bool TryBeginSegment(int recordBytes)
    {
        if (!spares.TryTake(SegmentHeader.SizeBytes + recordBytes, out var next))
            return false;
        current = next;
        offset = 0;
        return true;
    }

    /// <summary>Takes the first entry from the queue, however large it is, and as many more as fit.</summary>
    private void FillBatch(Segment segment, in Entry first)
    {
        Rule.Holds(first.Index <= last.Index.Next, "A batch leaves no gap after the durable end of the log.");
        batch.Begin(lastBatch + 1, segment, offset, lastChecksum, last);
        if (offset == 0)
            batch.AddSegmentHeader(first.Position);
        var bytesMax = Math.Min(segment.SizeBytes - offset, options.WriteBytesMax);
        var entry = first;
        do
        {
            batch.Add(entry);
            queue.RemovePeeked(RecordBytes(entry));
        }
        while (queue.TryPeek(out entry) && batch.Length + RecordBytes(entry) <= bytesMax);
        CoveragePoints.GroupCommit.HitIf(batch.Last.Index != first.Index);
        batch.End();
    }

    private static int RecordBytes(in Entry entry) => RecordHeader.RecordBytes(entry.Payload.Length);

    private void SubmitStart(Writing what, LogStart start)
    {
        Span<byte> value = stackalloc byte[LogStart.ValueBytes];
        start.Write(value);
        Submit(what, startFile.Change(value, sync: true, OnWritten));
    }

    private void Submit(Writing what, DiskRequest request)
    {
        Rule.Holds(writing == Writing.Nothing, "One request is written at a time.");
        writing = what;
        isInsideSubmit = true;
        try
        {
            files.Submit(request);
        }
        finally
        {
            isInsideSubmit = false;
        }
    }

    private void OnWritten(DiskException? failure)
    {
        if (failure is not null)
            Fail(failure);
        if (!hasStopped)
            OnDurable();
        writing = Writing.Nothing;
        if (!isInsideSubmit && !hasStopped)
            wake();
    }

    private void OnDurable()
    {
        switch (writing)
        {
            case Writing.HardState: events.HardStatePersisted(pendingHardState); break;
            case Writing.Reset: OnResetDurable(pendingReset!); break;
            case Writing.Cut: OnCutDurable(); break;
            case Writing.Batch: OnBatchDurable(); break;
            default: throw new UnreachableException("A request of the log completed twice.");
        }
    }

    private void OnResetDurable(AppendQueue.QueuedReset reset)
    {
        CoveragePoints.LogReset.Hit();
        IEnumerable<Segment> gone = current is null || reset.Gone.Contains(current) ? reset.Gone : [.. reset.Gone, current];
        pendingReset = null;
        current = null;
        offset = 0;
        last = reset.Start;
        epoch = reset.Epoch;
        NoteRoom();
        durable.DropAll(gone);
        events.StartMoved(reset.Start);
    }

    private void OnCutDurable()
    {
        CoveragePoints.LogCut.Hit();
        cutDone(pendingCut, epoch);
    }

    private void OnBatchDurable()
    {
        Rule.Holds(batch.Batch == lastBatch + 1 && batch.Segment == current, "The end of the log does not move during a request.");
        Rule.Holds(offset + batch.Length <= batch.Segment.SizeBytes, "A batch fits in its segment.");
        Measure();
        offset += batch.Length;
        lastBatch = batch.Batch;
        lastChecksum = batch.Link;
        last = batch.Last;
        NoteRoom();
        CoveragePoints.EntriesReplacedOnDisk.HitIf(batch.Replacements > 0);
        if (durable.Extend(epoch, batch.Segment, batch.Points, last.Index, batch.Replacements))
            events.Persisted(last);
        else
            CoveragePoints.BatchOfEarlierEpochDropped.Hit();
        // If more is queued, the next batch itself will prove that this one was durable.
        if (!queue.HasWork)
            Confirm();
    }

    private void Measure()
    {
        if (measures is null)
            return;
        measures.Sync.Stop(batchBegan);
        measures.Entries.Add(batch.Entries);
        measures.Bytes.Add(batch.Length);
    }

    private void Confirm()
    {
        try
        {
            confirmed.Write(lastBatch, sync: false);
        }
        catch (DiskException failure)
        {
            Fail(failure);
        }
    }

    private void NoteRoom() => Interlocked.Exchange(ref roomInCurrent, current is null ? 0 : current.SizeBytes - offset);
}
