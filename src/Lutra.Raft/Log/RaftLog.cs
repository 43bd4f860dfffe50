using Lutra.Raft.Coverage;

namespace Lutra.Raft.Log;

/// <summary>
/// The log as the core sees it: all terms, the payloads of the newest entries, and how much is durable. The applied entries in memory are
/// limited in bytes; the driver reads older ones from disk.
/// </summary>
internal sealed class RaftLog
{
    // Applied entries that no follower needs are kept only up to this size, so that most die young. A new leader sends these from memory.
    private const int SpareBytesMax = 256 * 1024;

    private readonly EntryWindow window;
    private readonly WriteTracker writes;
    private readonly int windowBytes;

    private long appliedBytesInWindow;
    private ReadOnlyMemory<Entry> lastSlice;

    // The size of the released entries that are not durable.
    private long aheadBytes;

    public RaftLog(Recovered recovered, int windowBytes)
    {
        this.windowBytes = windowBytes;
        Invariant.Holds(recovered.LogStart.Index <= recovered.Applied.Index, "A log starts at or below what is applied.");
        Invariant.Holds(
            recovered.LogStart.Index < recovered.Applied.Index || recovered.LogStart == recovered.Applied,
            "A log that starts at the applied position starts in its term.");
        Terms = new TermHistory(recovered.LogStart);
        Terms.AppendRuns(recovered.TermRuns, recovered.Applied);
        window = new EntryWindow(recovered.Applied.Index.Next);
        Released = Applied = recovered.Applied.Index;
        foreach (var entry in recovered.Tail)
        {
            Terms.Append(entry.Position);
            window.Append(entry);
        }

        writes = new WriteTracker(Last.Index);
    }

    /// <summary>The terms of the whole log.</summary>
    public TermHistory Terms { get; }

    /// <summary>The position just before the first entry.</summary>
    public LogPosition Start => Terms.Start;

    public LogPosition Last => Terms.Last;

    /// <summary>The last index that is durable here.</summary>
    public LogIndex Durable => writes.Durable;

    /// <summary>The last index that was returned for applying.</summary>
    public LogIndex Released { get; private set; }

    /// <summary>The last index that the state machine contains.</summary>
    public LogIndex Applied { get; private set; }

    /// <summary>The first index with its payload in memory. Earlier ones are on disk.</summary>
    public LogIndex FirstInMemory => window.First;

    public Term? TermAt(LogIndex index) => Terms.TermAt(index);

    public bool Holds(LogPosition position) => Terms.Holds(position);

    public ref readonly Entry this[LogIndex index] => ref window[index];

    public void Append(in Entry entry)
    {
        Terms.Append(entry.Position);
        window.Append(entry);
    }

    /// <summary>Drops <paramref name="first"/> and all later entries, which another leader has replaced.</summary>
    public void TruncateFrom(LogIndex first)
    {
        Invariant.Holds(first > Applied, "What is applied is never truncated.");
        Terms.TruncateFrom(first);
        window.TruncateFrom(first);
        writes.Overwrite(first);
        lastSlice = default;
    }

    /// <summary>Moves the entries that were not written yet to <paramref name="target"/>.</summary>
    public void TakeUnwritten(List<Entry> target)
    {
        if (writes.Submitted >= Last.Index || !writes.MaySubmit(Terms))
            return;
        target.EnsureCapacity(target.Count + (int)(Last.Index.Value - writes.Submitted.Value));
        for (var index = writes.Submitted.Next; index <= Last.Index; index = index.Next)
            target.Add(window[index]);
        writes.Submit(Last);
    }

    /// <summary>
    /// Moves the entries that may be applied now to <paramref name="target"/>. Those that are not durable must fit into the window, which
    /// therefore never drops an entry that cannot be read from disk.
    /// </summary>
    public void TakeCommitted(LogIndex commit, bool beforeDurable, List<Entry> target)
    {
        CoveragePoints.CommittedBeyondOwnDisk.HitIf(Durable < commit);
        var available = beforeDurable ? writes.Submitted : Durable;
        var last = commit < available ? commit : available;
        for (; Released < last; Released = Released.Next)
        {
            ref readonly var entry = ref window[Released.Next];
            var bytes = entry.Index > Durable ? entry.SizeBytes : 0;
            if (aheadBytes + bytes > windowBytes)
                return;
            aheadBytes += bytes;
            target.EnsureCapacity(target.Count + (int)(last.Value - Released.Value));
            target.Add(entry);
        }
    }

    /// <returns>Whether more is durable than before.</returns>
    public bool Persisted(LogPosition upTo)
    {
        var before = Durable;
        if (!writes.Complete(upTo, Terms))
            return false;
        aheadBytes -= SizeOf(before.Next, Durable < Released ? Durable : Released);
        return true;
    }

    /// <summary>The state machine has applied everything up to <paramref name="upTo"/>. Drops what exceeds the limit.</summary>
    /// <param name="firstNeeded">The first entry that this node may have to send to another.</param>
    public void MarkApplied(LogIndex upTo, LogIndex firstNeeded)
    {
        appliedBytesInWindow += SizeOf(Applied.Next, upTo);
        Applied = upTo;
        while (appliedBytesInWindow > windowBytes && window.First <= Applied)
            DropFirst();
        while (appliedBytesInWindow > SpareBytesMax && window.First < firstNeeded && window.First <= Durable)
            DropFirst();
    }

    /// <summary>The log on disk was cut and starts after <paramref name="start"/>.</summary>
    public void CutTo(LogPosition start)
    {
        if (start.Index <= Start.Index)
            return;
        Invariant.Holds(start.Index <= Applied, "The log can be compacted only up to the applied index.");
        Terms.CutTo(start);
        while (window.First <= start.Index && window.Count > 0)
            DropFirst();
    }

    /// <summary>
    /// A durable state at <paramref name="position"/> replaces the log up to there. Later entries stay if the log has this position;
    /// otherwise the log is emptied (pitfall S01).
    /// </summary>
    public void InstallSnapshot(LogPosition position)
    {
        Invariant.Holds(position.Index > Applied, "A state is installed only if it is newer.");
        lastSlice = default;
        appliedBytesInWindow = 0;
        Applied = position.Index;
        if (Terms.Holds(position))
        {
            Terms.CutTo(position);
            window.DropBefore(position.Index.Next);
        }
        else
        {
            writes.Overwrite(Start.Index.Next);
            Terms.Reset(position);
            window.Reset(position.Index.Next);
        }

        writes.Raise(position.Index);
        if (Released < position.Index)
            Released = position.Index;
        aheadBytes = SizeOf(Durable.Next, Released);
    }

    /// <summary>
    /// The entries from <paramref name="from"/>, which is in memory, up to about <paramref name="bytesMax"/> bytes, and at least one.
    /// Caches the last result, because several followers usually need the same entries.
    /// </summary>
    public ReadOnlyMemory<Entry> Slice(LogIndex from, int bytesMax, out int sizeBytes)
    {
        sizeBytes = 0;
        var count = 0;
        for (var index = from; index <= Last.Index; index = index.Next)
        {
            var entryBytes = window[index].SizeBytes;
            if (count > 0 && sizeBytes + entryBytes > bytesMax)
                break;
            sizeBytes += entryBytes;
            count++;
        }

        if (lastSlice.Length == count && count > 0 && lastSlice.Span[0].Index == from)
            return lastSlice;
        var slice = new Entry[count];
        window.CopyTo(from, slice);
        lastSlice = slice;
        return slice;
    }

    public long SizeOf(LogIndex first, LogIndex last)
    {
        var bytes = 0L;
        for (var index = first; index <= last; index = index.Next)
            bytes += window[index].SizeBytes;
        return bytes;
    }

    private void DropFirst()
    {
        Invariant.Holds(window.First <= Durable, "Only durable entries leave the window.");
        if (window.First <= Applied)
            appliedBytesInWindow -= window[window.First].SizeBytes;
        window.DropBefore(window.First.Next);
    }
}
