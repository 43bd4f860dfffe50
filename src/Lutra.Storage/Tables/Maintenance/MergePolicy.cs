namespace Lutra.Storage.Tables;

/// <summary>Decides what to merge, and into tables of which size.</summary>
internal static class MergePolicy
{
    private const long TableBytesMax = 256L << 20;

    // Skipping an entry takes about as long as merging 64 bytes. It counts four times, because a client waits for it.
    private const int SkippedEntryBytes = 256;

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
    /// Whether to merge everything because too much of it is dead: more than 15 % of the rest, and a quarter of a memtable. Each dropped
    /// byte then costs at most eight rewritten ones.
    /// </summary>
    /// <param name="deadShare">The share of <paramref name="lengthBytes"/> that a merge of everything would drop.</param>
    public static bool IsWorthMergingAll(long lengthBytes, double deadShare, long memtableBytes) =>
        lengthBytes * deadShare > (lengthBytes * (1 - deadShare) * 0.15) + (memtableBytes / 4);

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
