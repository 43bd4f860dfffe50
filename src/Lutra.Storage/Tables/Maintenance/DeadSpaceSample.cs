using Lutra.Storage.Measures;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Estimates how much of each run a merge would drop, and how much is history that it would keep. It takes blocks
/// that lie evenly over all tables, and asks whether their entries can still be read. A blob counts for the run that refers to it.
/// </summary>
/// <param name="isMerging">A merge is running, so copies of what it has merged will soon be gone. They are left out.</param>
internal sealed class DeadSpaceSample(TableView view, IMergeRule rule, bool isMerging)
{
    private const int BlocksMin = 16;
    private const int BlocksMax = 256;

    // About the size of a block: a small store has fewer than the maximum.
    private const int BlockBytes = 4096;

    // With large values a block has one entry. The sample then reads about a sixteenth of the tables.
    private const int EntriesPerLook = 16;

    private const int EntriesPerBlock = 16;

    private readonly long entryCount = view.TableEntries;
    private readonly SampleMemory memory = new();

    // In blocks.
    private readonly RunSpace[] runs = new RunSpace[view.RunCount];
    private readonly List<HistoryEstimate.Entry> history = [];
    private RunSpace blobs;
    private int looks;
    private int blocks;

    public long LengthBytes { get; } = view.TableBytes;

    private long LooksMax => Math.Clamp(Math.Min(LengthBytes / BlockBytes, entryCount / EntriesPerLook), BlocksMin, BlocksMax);

    /// <summary>Newest first. Valid once <see cref="Advance"/> has finished.</summary>
    public RunSpace[] Runs
    {
        get
        {
            RunSpace[] spaces = [.. runs.Select(InBytes)];
            // A sweep may leave this much. The store is within its share again only once no run has anything to drop.
            if (spaces.Length > 0)
                spaces[^1].DeadBytes += Math.Min(Blobs.DeadBytes, Blobs.LiveBytes * MergePolicy.DeadShareMax);
            return spaces;
        }
    }

    /// <summary>The blobs with and without a reference.</summary>
    public RunSpace Blobs => InBytes(blobs);

    /// <summary>The part that can be read, but is not current.</summary>
    public HistoryEstimate History => new(history.Select(entry => entry with { Bytes = entry.Bytes * LengthBytes / blocks }))
    {
        TableBytes = LengthBytes,
        ResolutionBytes = LengthBytes / Math.Max(1, blocks),
        AppliedIndex = view.Applied.Index.Value,
    };

    /// <summary>Checks the entries of one block.</summary>
    public Work Advance()
    {
        if (LengthBytes == 0)
            return Work.Finished;
        LookupScope.Sample = memory;
        try
        {
            LookAt((long)((looks++ + 0.5) * LengthBytes / LooksMax));
        }
        finally
        {
            LookupScope.Sample = null;
            memory.Reset();
        }
        return looks == LooksMax ? Work.Finished : Work.Unfinished;
    }

    public void Close() => view.Dispose();

    private RunSpace InBytes(RunSpace space) =>
        blocks == 0 ? default : new(space.LiveBytes * LengthBytes / blocks, space.DeadBytes * LengthBytes / blocks);

    private void LookAt(long place)
    {
        if (view.FindBlockAt(place) is not (var runOfTable, { } block))
            return;
        var hasBlobs = runOfTable < 0;
        var run = hasBlobs ? RunOfBlob(block) : runOfTable;
        if (run is null)
        {
            blocks++;
            return;
        }
        var (bytes, deadBytes, deletionBytes) = (0L, 0L, 0L);
        var historyOfBlock = new List<HistoryEstimate.Entry>();
        for (var entry = 0; entry < block.Count; entry += 1 + (block.Count / EntriesPerBlock))
        {
            var key = hasBlobs ? BlobReference.KeyOf(block.Key(entry)) : block.Key(entry);
            var version = block.Version(entry);
            var value = hasBlobs && view.FindInRun(run.Value, key, version) is { } reference
                ? BlobReference.VisiblePart(reference.Value.Span, isReference: true)
                : BlobReference.VisiblePart(block.ValueSpan(entry), block.IsReference(entry));
            var entryBytes = Block.EntryHeaderBytes + key.Length + block.ValueSpan(entry).Length;
            var isCopied = !hasBlobs && view.IsCopied(runOfTable, key, version);
            if (isCopied && isMerging)
                continue;
            bytes += entryBytes;
            var isDead = isCopied || !rule.IsReadable(view, key, version, value);
            if (isDead && !isCopied && rule.IsDeletion(key, value))
                deletionBytes += entryBytes;
            else if (isDead)
                deadBytes += entryBytes;
            else if (rule.IsChangeRecord(key, value))
                historyOfBlock.Add(new(version + 1, entryBytes, IsIndex: !rule.IsDeletion(key, value)));
            else if (entry > 0 && block.Key(entry - 1).SequenceEqual(key))
                historyOfBlock.Add(new(block.Version(entry - 1), entryBytes));
            else if (NextVersion(key, version) is { } next)
                historyOfBlock.Add(new(next, entryBytes));
        }
        if (bytes == 0)
            return;
        blocks++;
        history.AddRange(historyOfBlock.Select(entry => entry with { Bytes = entry.Bytes / bytes }));
        runs[run.Value].LiveBytes += (bytes - deadBytes - deletionBytes) / (double)bytes;
        runs[run.Value].DeadBytes += deadBytes / (double)bytes;
        runs[^1].DeadBytes += deletionBytes / (double)bytes;
    }

    /// <summary>The version that replaced this one, or null. A key may have millions, so each step also halves the range.</summary>
    private ulong? NextVersion(ReadOnlySpan<byte> key, ulong version)
    {
        ulong? next = null;
        var low = version;
        while (view.TryGetVersion(key, (next ?? ulong.MaxValue) - 1, out var high) && high > version)
        {
            var middle = low + ((high - low) / 2);
            if (view.TryGetVersion(key, middle, out var found) && found > version)
                next = found;
            else
                (low, next) = (middle, high);
        }
        return next;
    }

    /// <summary>Counts a blob, and returns the run that refers to it.</summary>
    private int? RunOfBlob(Block blob)
    {
        var run = view.FindReference(blob.Key(0), blob.Version(0));
        if (run is null)
            blobs.DeadBytes++;
        else
            blobs.LiveBytes++;
        return run;
    }
}
