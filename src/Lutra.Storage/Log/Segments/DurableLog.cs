using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Slots;

namespace Lutra.Storage.Log.Segments;

/// <summary>
/// The durable part of the log: the segments in use and the index into them. Thread-safe: the writer extends it, readers pin segments, cuts
/// drop them.
/// </summary>
internal sealed class DurableLog
{
    private readonly Lock gate = new();
    private readonly List<Segment> segments = [];
    private readonly EntryIndex index = new();
    private readonly Action<Segment> dropped;
    // Indexes at which queued entries will replace durable ones. Entries at or after the lowest are no longer readable.
    private readonly Queue<ulong> pendingReplacements = new();
    private ulong start;
    private ulong last;

    /// <param name="dropped">Receives each dropped segment once it has no reader.</param>
    public DurableLog(IEnumerable<Segment> segments, EntryIndex index, LogIndex start, LogIndex last, Action<Segment> dropped)
    {
        this.segments.AddRange(segments);
        this.index = index;
        this.start = start.Value;
        this.last = last.Value;
        this.dropped = dropped;
    }

    /// <summary>Incremented by every reset: earlier writes no longer belong to the log.</summary>
    public int Epoch { get; private set; }

    /// <summary>Segments in use and the size of their files.</summary>
    public (int Segments, long FileBytes) Size
    {
        get
        {
            lock (gate)
            {
                var bytes = 0L;
                foreach (var segment in segments)
                    bytes += segment.SizeBytes;
                return (segments.Count, bytes);
            }
        }
    }

    /// <inheritdoc cref="ReplicatedLog.Damage"/>
    public DamagedFileException? Damage
    {
        get
        {
            lock (gate)
                return segments.Find(static segment => segment.Damage is not null)?.Damage;
        }
    }

    /// <summary>Whether this is the last durable entry, and none is about to be replaced.</summary>
    public bool EndsAt(LogIndex entry)
    {
        lock (gate)
            return last == entry.Value && pendingReplacements.Count == 0;
    }

    /// <summary>A queued entry will replace the entry at <paramref name="at"/> and all after it.</summary>
    public void WillReplace(LogIndex at)
    {
        lock (gate)
            pendingReplacements.Enqueue(at.Value);
    }

    /// <summary>
    /// Adds a durable batch: its index points in order, and how many of its entries replaced earlier ones. False if a reset came after the
    /// batch was queued.
    /// </summary>
    public bool Extend(int epoch, Segment segment, List<EntryIndex.Point> points, LogIndex lastEntry, int replacements)
    {
        lock (gate)
        {
            if (epoch != Epoch)
            {
                CoveragePoints.ExtendAfterReset.Hit();
                return false;
            }
            Rule.Holds(segments.Count == 0 || segments[^1].Number <= segment.Number, "Only the newest segment is extended.");
            if (segments.Count == 0 || segments[^1] != segment)
                segments.Add(segment);
            foreach (var point in points)
                index.Add(point);
            last = lastEntry.Value;
            while (replacements-- > 0)
                pendingReplacements.Dequeue();
            return true;
        }
    }

    /// <summary>
    /// The new beginning of the log after a cut at <paramref name="upTo"/>: the last segment before which every entry is at or below
    /// <paramref name="upTo"/>. Null if no segment can be dropped.
    /// </summary>
    public (Segment First, EntryIndex.Point? FirstEntry, LogIndex Start)? FindCut(LogIndex upTo)
    {
        lock (gate)
        {
            for (var at = segments.Count - 1; at > 0 && segments[at].Damage is null; at--)
            {
                var point = index.FirstIn(segments[at].Number);
                var firstEntry = point < index.Count ? index[point] : (EntryIndex.Point?)null;
                var before = (firstEntry?.Index ?? last + 1) - 1;
                if (before <= upTo.Value)
                    return (segments[at], firstEntry, new LogIndex(before));
            }
            return null;
        }
    }

    /// <summary>Applies a cut that is durable.</summary>
    public void Cut(LogStart newStart)
    {
        lock (gate)
        {
            Rule.Holds(newStart.Position.Index.Value >= start, "The start of the log never moves back.");
            start = newStart.Position.Index.Value;
            index.DropBefore(newStart.Segment);
            var gone = segments.TakeWhile(segment => segment.Number < newStart.Segment).ToArray();
            segments.RemoveRange(0, gone.Length);
            foreach (var segment in gone)
                Drop(segment);
        }
    }

    /// <summary>Hides all entries at once. The caller drops the returned segments when the reset is durable.</summary>
    public IReadOnlyList<Segment> Reset(LogIndex newStart)
    {
        lock (gate)
        {
            Epoch++;
            start = last = newStart.Value;
            index.Clear();
            pendingReplacements.Clear();
            var gone = segments.ToArray();
            segments.Clear();
            return gone;
        }
    }

    public void DropAll(IEnumerable<Segment> gone)
    {
        lock (gate)
        {
            foreach (var segment in gone)
                Drop(segment);
        }
    }

    /// <summary>
    /// The ranges of records with entries <paramref name="first"/> to <paramref name="lastWanted"/>, up to about
    /// <paramref name="bytesMax"/> bytes. Their segments stay until <see cref="Release"/>.
    /// </summary>
    public IReadOnlyList<RecordRange> Pin(ulong first, ulong lastWanted, int bytesMax)
    {
        lock (gate)
        {
            var readable = last;
            foreach (var replaced in pendingReplacements)
                readable = Math.Min(readable, replaced - 1);
            lastWanted = Math.Min(lastWanted, readable);
            if (first <= start || first > lastWanted)
                return [];
            List<RecordRange> ranges = [];
            long bytes = 0;
            for (var at = index.FindAtOrBefore(first); at < index.Count && first <= lastWanted && bytes < bytesMax; at++)
            {
                var point = index[at];
                var next = at + 1 < index.Count ? index[at + 1].Index : last + 1;
                var end = Math.Min(next - 1, lastWanted);
                // 0 if the next point is in another segment. Replaced entries in between may make it too large.
                var length = at + 1 < index.Count && index[at + 1].Segment == point.Segment ? index[at + 1].Offset - point.Offset : 0;
                ranges.Add(new RecordRange(point.Segment, point.Offset, length, point.Index, first, end));
                point.Segment.Readers++;
                // The first range may begin long before the first entry.
                bytes += first == point.Index ? length : 0;
                first = end + 1;
            }
            return ranges;
        }
    }

    public void Release(IReadOnlyList<RecordRange> ranges)
    {
        lock (gate)
        {
            foreach (var range in ranges)
            {
                Rule.Holds(range.Segment.Readers > 0, "A range is released once.");
                if (--range.Segment.Readers == 0 && range.Segment.IsDropped)
                {
                    CoveragePoints.DroppedSegmentWasBeingRead.Hit();
                    dropped(range.Segment);
                }
            }
        }
    }

    /// <summary>Closes every file. Readers and writers must have stopped.</summary>
    public void Close()
    {
        lock (gate)
        {
            foreach (var segment in segments)
                segment.File.Dispose();
            segments.Clear();
            index.Clear();
            last = start;
        }
    }

    private void Drop(Segment segment)
    {
        Rule.Holds(!segment.IsDropped, "A segment is dropped once.");
        segment.IsDropped = true;
        if (segment.Readers == 0)
            dropped(segment);
    }

    /// <summary>
    /// About <paramref name="Length"/> bytes of records (0: unknown) from <paramref name="Offset"/> on, beginning with entry
    /// <paramref name="At"/>. The reader wants entries <paramref name="First"/> to <paramref name="Last"/>.
    /// </summary>
    internal readonly record struct RecordRange(Segment Segment, int Offset, int Length, ulong At, ulong First, ulong Last);
}
