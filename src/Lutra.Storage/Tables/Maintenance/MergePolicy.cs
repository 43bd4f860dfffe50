namespace Lutra.Storage.Tables.Maintenance;

/// <summary>Decides what to merge, and into tables of which size.</summary>
internal static class MergePolicy
{
    private const long TableBytesMax = 256L << 20;

    // Skipping an entry takes about as long as merging 64 bytes. It counts four times, because a client waits for it.
    private const int SkippedEntryBytes = 256;

    public const double DeadShareMax = 0.25;

    /// <summary>
    /// The number of runs above which some are merged: one more each time the store doubles beyond four tables. With a fixed number, the
    /// rewriting of each entry would grow with a root of the store's size.
    /// </summary>
    public static int RunsMax(long lengthBytes, TableOptions options) =>
        options.TablesMax + (int)long.Log2(lengthBytes / (4L * options.TableBytes));

    /// <summary>
    /// How many of the newest runs to merge into one; 0 for none. Enough that no more than the maximum remain, and then as long as the next
    /// run is not larger than the previous ones together. An entry is therefore rewritten only with at least as much other data, which
    /// keeps the rewriting logarithmic in the size of the store.
    /// </summary>
    /// <param name="lengthsBytes">Newest first.</param>
    public static int Choose(IReadOnlyList<long> lengthsBytes, int runsMax)
    {
        if (lengthsBytes.Count <= runsMax)
            return 0;
        var least = Math.Max(2, lengthsBytes.Count - runsMax + 1);
        var count = 0;
        var runBytes = 0L;
        while (count < lengthsBytes.Count && (count < least || lengthsBytes[count] <= runBytes))
            runBytes += lengthsBytes[count++];
        return count;
    }

    /// <summary>
    /// How many of the newest runs to merge because too much of the store is dead: more than 25 % of the rest, and a quarter of a memtable;
    /// 0 for none. The oldest runs are left out if they are within that share, so each dropped byte costs at most four rewritten ones.
    /// </summary>
    /// <param name="runs">Newest first.</param>
    public static int ChooseForSpace(IReadOnlyList<RunSpace> runs, long memtableBytes)
    {
        var (count, excessBytes, mostBytes) = (0, 0.0, 0.0);
        for (var run = 0; run < runs.Count; run++)
        {
            excessBytes += runs[run].DeadBytes - (runs[run].LiveBytes * DeadShareMax);
            if (excessBytes >= mostBytes)
                (count, mostBytes) = (run + 1, excessBytes);
        }
        return excessBytes > memtableBytes / 4 ? count : 0;
    }

    /// <summary>Whether blob tables have so many unreferenced bytes that some of them must be worth rewriting.</summary>
    public static bool IsWorthSweeping(RunSpace blobs, long memtableBytes) =>
        blobs.DeadBytes - (blobs.LiveBytes * DeadShareMax) > memtableBytes / 4;

    /// <summary>
    /// The number of blob tables that would fit into one with the next. The others have half of <paramref name="tableBytes"/> on average.
    /// </summary>
    public static int CountSmallBlobTables(IReadOnlyList<long> lengthsBytes, long tableBytes) =>
        lengthsBytes.Zip(lengthsBytes.Skip(1)).Count(pair => pair.First + pair.Second <= tableBytes);

    /// <summary>The most adjacent blob tables that fit into one.</summary>
    public static Range ChooseSmallBlobTables(IReadOnlyList<long> lengthsBytes, long tableBytes)
    {
        var (from, bytes, most) = (0, 0L, (From: 0, Count: 0));
        for (var last = 0; last < lengthsBytes.Count; last++)
        {
            for (bytes += lengthsBytes[last]; bytes > tableBytes; from++)
                bytes -= lengthsBytes[from];
            if (last + 1 - from > most.Count)
                most = (from, last + 1 - from);
        }
        return most.From..(most.From + most.Count);
    }

    /// <summary>Whether to merge everything because skipping dead entries has cost readers as much as the merge would.</summary>
    public static bool IsWorthMergingForReaders(long lengthBytes, long skippedEntries, long memtableBytes) =>
        skippedEntries * SkippedEntryBytes > lengthBytes + memtableBytes;

    /// <summary>
    /// The approximate space that a merge of everything needs: for the table that it writes, and for up to two tables of each run, which it
    /// drops only once all their keys are merged.
    /// </summary>
    /// <param name="runs">The length of each run and of its largest table.</param>
    public static long RoomBytes(IReadOnlyList<(long LengthBytes, long LargestBytes)> runs, long leastBytes)
    {
        var lengthBytes = runs.Sum(run => run.LengthBytes);
        return runs.Sum(run => Math.Min(run.LengthBytes, 2 * run.LargestBytes)) + Math.Min(lengthBytes, TableBytes(lengthBytes, leastBytes));
    }

    /// <summary>
    /// The size of the tables that a merge of this many bytes writes. A merge needs space for one of them, and each costs an open file.
    /// </summary>
    public static long TableBytes(long lengthBytes, long leastBytes) => Math.Max(leastBytes, Math.Min(lengthBytes / 16, TableBytesMax));
}

/// <param name="DeadBytes">What a merge of this run and all newer ones would drop, beyond what a merge of the newer ones would.</param>
internal record struct RunSpace(double LiveBytes, double DeadBytes);
