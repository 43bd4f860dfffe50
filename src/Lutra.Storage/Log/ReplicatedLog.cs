using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Recovery;
using Lutra.Storage.Log.Segments;
using Lutra.Storage.Log.Slots;
using Lutra.Storage.Log.Writing;
using Lutra.Storage.Measures;
using Lutra.Storage.Scheduling;

namespace Lutra.Storage.Log;

/// <summary>
/// The replicated log on disk, and the hard state beside it. Entries that arrive while the disk is busy share the next write and sync
/// (group commit).
/// </summary>
/// <remarks>
/// On disk the log is an append-only stream of records over numbered segments: a record at or below the last index replaces that entry and
/// all after it. So the sync that makes the new entry durable also removes the old ones. docs/formats.md has the layout.
/// </remarks>
internal sealed class ReplicatedLog : IStage, IDisposable
{
    private readonly StageOnly loopOnly = new(StageOnly.Loop);
    private readonly Lock gate = new();
    private readonly IScheduler scheduler;
    private readonly LogIdentity identity;
    private readonly LogEvents events;
    private readonly AppendQueue queue = new();
    private readonly DurableLog durable;
    private readonly SpareSegments spares;
    private readonly LogWriter writer;
    // Terms of all appended entries, durable or not.
    private readonly TermRuns terms;

    private ReplicatedLog(IFiles files, IScheduler scheduler, LogIdentity identity, LogOptions options, LogEvents events, LogMeasures? measures, RecoveredLog recovered)
    {
        (this.scheduler, this.identity, this.events, terms) = (scheduler, identity, events, recovered.Terms);
        HardState = HardStateFile.Read(recovered.HardState.Value);
        HardStatePath = $"{files.Location}/{HardStateFile.Path}";
        spares = new SpareSegments(
            files, scheduler, options, recovered.Start.Segment + (ulong)recovered.Segments.Count - 1, recovered.Spares, recovered.Leftovers,
            roomAgain: () => scheduler.Ready(this), failed: failure => writer!.Fail(failure));
        durable = new DurableLog(recovered.Segments, recovered.Index, terms.Start.Index, terms.Last.Index, dropped: spares.Return);
        writer = new LogWriter(
            queue, durable, spares, files, identity, options, events, measures, recovered, wake: () => scheduler.Ready(this), TermAt, OnCut);
        spares.PrepareFirst();
        scheduler.Ready(spares);
    }

    /// <summary>
    /// Opens the log of a node, or creates an empty one that starts at <see cref="LogPosition.Zero"/>. Drops a torn tail; damage anywhere
    /// else throws <see cref="DamagedFileException"/>.
    /// </summary>
    public static ReplicatedLog Open(
        IFiles files, IScheduler scheduler, LogIdentity identity, LogOptions options, LogEvents events, LogMeasures? measures = null) =>
        Open(files, scheduler, identity, options, LogPosition.Zero, events, measures);

    /// <param name="contained">The position of the durable tables. Damage up to there is skipped: the log then starts after it.</param>
    internal static ReplicatedLog Open(
        IFiles files, IScheduler scheduler, LogIdentity identity, LogOptions options, LogPosition contained, LogEvents events,
        LogMeasures? measures = null)
    {
        ArgumentNullException.ThrowIfNull(files);
        ArgumentNullException.ThrowIfNull(scheduler);
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        var recovered = LogRecovery.Run(files, identity, options, contained);
        return new ReplicatedLog(files, scheduler, identity, options, events, measures, recovered);
    }

    /// <summary>
    /// Moves the hard state of a log that is not open to at least this term, in which nothing was promised: a received state is of that term,
    /// and the entries that follow it will be.
    /// </summary>
    public static void RaiseTerm(IFiles files, LogIdentity identity, Term term)
    {
        ArgumentNullException.ThrowIfNull(files);
        using var file = HardStateFile.Open(files, identity);
        if (HardStateFile.Read(file.Value).Term >= term)
            return;
        Span<byte> value = stackalloc byte[HardStateFile.ValueBytes];
        HardStateFile.Write(value, new HardState(term, null));
        file.WriteNow(value);
    }

    /// <summary>The hard state when the log was opened; term 0 and no vote in a new folder.</summary>
    public HardState HardState { get; }

    /// <summary>The path of the hard state file, for messages.</summary>
    public string HardStatePath { get; }

    /// <summary>The position just before the first stored entry.</summary>
    public LogPosition Start
    {
        get
        {
            lock (gate)
                return terms.Start;
        }
    }

    /// <summary>The last appended entry, durable or not.</summary>
    public LogPosition Last
    {
        get
        {
            lock (gate)
                return terms.Last;
        }
    }

    /// <summary>Zero-filled bytes that appends can use without growing a file.</summary>
    public long RoomBytes => Math.Max(0, writer.RoomInCurrentBytes + spares.RoomBytes - queue.WaitingBytes);

    /// <summary>Thread-safe.</summary>
    public LogSizes Sizes
    {
        get
        {
            var (segments, fileBytes) = durable.Size;
            return new LogSizes(segments, fileBytes, queue.WaitingBytes, RoomBytes);
        }
    }

    /// <summary>The file system has no space for another segment. While true, call <see cref="RetryRoom"/> at every tick.</summary>
    public bool IsFull => spares.IsFull;

    /// <summary>Tries again to create a segment on a full disk, less and less often. Thread-safe.</summary>
    public void RetryRoom() => spares.Retry();

    public IReadOnlyList<TermRun> TermRuns()
    {
        lock (gate)
            return terms.ToList();
    }

    /// <summary>
    /// Reads entries from <paramref name="first"/> to <paramref name="last"/>, at least one and about <paramref name="bytesMax"/> bytes;
    /// none if <paramref name="first"/> was cut or is not durable yet. Verifies checksums again and throws
    /// <see cref="DamagedFileException"/>. Thread-safe.
    /// </summary>
    public IReadOnlyList<Entry> Read(LogIndex first, LogIndex last, int bytesMax)
    {
        var ranges = durable.Pin(first.Value, last.Value, bytesMax);
        try
        {
            List<Entry> entries = [];
            long bytes = 0;
            foreach (var range in ranges)
            {
                if (entries.Count == 0 || bytes < bytesMax)
                    EntryReader.Read(range, identity.Seed(range.Segment.Number), entries, ref bytes, bytesMax);
            }
            return entries;
        }
        finally
        {
            durable.Release(ranges);
        }
    }

    /// <summary>
    /// Queues a hard state, then entries; an entry at or below the last replaces it and all after it. The entries are consecutive, the
    /// first at most one after <see cref="Last"/>. Loop only.
    /// </summary>
    public void Append(HardState? hardState, IReadOnlyList<Entry> entries)
    {
        loopOnly.Check();
        ArgumentNullException.ThrowIfNull(entries);
        var recordBytes = 0L;
        lock (gate)
        {
            for (var at = 0; at < entries.Count; at++)
            {
                var entry = entries[at];
                RequireAppendable(entry);
                Rule.Holds(!Rule.IsChecked || entry.Term >= terms.TermAt(entry.Index.Previous), "Terms never decrease along the log.");
                if (entry.Index <= terms.Last.Index)
                {
                    CoveragePoints.EntryReplaced.Hit();
                    durable.WillReplace(entry.Index);
                }
                terms.Append(entry.Position);
                recordBytes += RecordHeader.RecordBytes(entry.Payload.Length);
            }
            queue.Add(hardState, entries, recordBytes);
        }
        if (hardState is not null || entries.Count > 0)
            scheduler.Ready(this);
    }

    /// <summary>
    /// The tables contain everything up to <paramref name="upTo"/>, so whole segments below it may be recycled. Thread-safe.
    /// </summary>
    public void Cut(LogPosition upTo) => CutThrough(upTo.Index);

    /// <inheritdoc cref="Cut"/>
    public void CutThrough(LogIndex upTo)
    {
        queue.AddCut(upTo);
        scheduler.Ready(this);
    }

    /// <summary>
    /// Queues a reset: drops all entries and continues after <paramref name="start"/>, because a state was installed. Loop only.
    /// </summary>
    public void Reset(LogPosition start)
    {
        loopOnly.Check();
        lock (gate)
        {
            terms.Reset(start);
            var gone = durable.Reset(start.Index);
            queue.AddReset(start, durable.Epoch, gone);
        }
        scheduler.Ready(this);
    }

    /// <summary>The size of the records that wait to be written. Thread-safe.</summary>
    internal long WaitingBytes => queue.WaitingBytes;

    /// <summary>Damage that a read or the opening has found in a segment that is still in use, or null. Thread-safe.</summary>
    internal DamagedFileException? Damage => durable.Damage;

    /// <summary>Like <see cref="Cut"/>, but also drops the last segment if the tables contain all of it. Loop only.</summary>
    internal void CutAll(LogPosition upTo)
    {
        loopOnly.Check();
        if (upTo == Last && durable.EndsAt(upTo.Index))
            Reset(upTo);
        else
            Cut(upTo);
    }

    public string Name => "log writer";

    public StageKind Kind => StageKind.LogWriter;

    public bool Step() => writer.Step();

    /// <summary>Closes the files; queued entries are not written. The stages must have stopped.</summary>
    /// <exception cref="DiskException">The end of the log could not be recorded. No entry is lost, and all files are closed.</exception>
    public void Dispose()
    {
        spares.Close();
        durable.Close();
        writer.Close();
    }

    private void RequireAppendable(in Entry entry)
    {
        if (entry.Index > terms.Last.Index.Next || entry.Index <= terms.Start.Index)
            throw new ArgumentException($"Entry {entry.Position} does not follow {terms.Last} in a log that begins after {terms.Start}.");
        if (entry.Payload.Length > LogOptions.LargeEntryBytesMax)
        {
            throw new ArgumentException(
                $"Entry {entry.Position} has {entry.Payload.Length} bytes; the limit is {LogOptions.LargeEntryBytesMax}.");
        }
    }

    private Term? TermAt(LogIndex index, int epoch)
    {
        lock (gate)
            return epoch == durable.Epoch ? terms.TermAt(index) : null;
    }

    private void OnCut(LogStart start, int epoch)
    {
        lock (gate)
        {
            // A later reset has already dropped the segments.
            if (epoch != durable.Epoch)
            {
                CoveragePoints.CutOvertakenByReset.Hit();
                return;
            }
            terms.Cut(start.Position);
            durable.Cut(start);
        }
        events.StartMoved(start.Position);
    }
}
