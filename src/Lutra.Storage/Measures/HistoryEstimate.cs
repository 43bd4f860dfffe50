namespace Lutra.Storage.Measures;

/// <summary>The space in the tables that compactions could free, estimated from a sample of entries. Immutable.</summary>
internal sealed class HistoryEstimate
{
    private readonly Entry[] newestFirst;

    public HistoryEstimate(IEnumerable<Entry> entries)
    {
        newestFirst = [.. entries.OrderByDescending(entry => entry.FreedAt)];
        Bytes = (long)newestFirst.Sum(entry => entry.Bytes);
        OldBytes = (long)newestFirst.Where(entry => !entry.IsIndex).Sum(entry => entry.Bytes);
    }

    public long Bytes { get; }

    /// <summary>The part that is older versions and tombstones.</summary>
    public long OldBytes { get; }

    /// <summary>The length of the tables that were sampled.</summary>
    public long TableBytes { get; init; }

    /// <summary>The space that one sampled block represents, and so the least error to expect.</summary>
    public long ResolutionBytes { get; init; }

    /// <summary>The log index up to which they and their memtables had entries.</summary>
    public ulong AppliedIndex { get; init; }

    /// <summary>
    /// The highest version to compact up to so that at least <paramref name="bytes"/> of <see cref="OldBytes"/> remain; 0 if none.
    /// </summary>
    public ulong FloorToSpare(long bytes)
    {
        var keptBytes = 0.0;
        foreach (var entry in newestFirst)
        {
            keptBytes += entry.IsIndex ? 0 : entry.Bytes;
            if (keptBytes >= bytes)
                return entry.FreedAt - 1;
        }
        return 0;
    }

    /// <summary>The lowest version to compact up to so that at most <paramref name="bytes"/> remain; 0 if all of it fits.</summary>
    public ulong FloorToKeep(long bytes)
    {
        var keptBytes = 0.0;
        foreach (var entry in newestFirst)
        {
            keptBytes += entry.Bytes;
            if (keptBytes > bytes)
                return entry.FreedAt;
        }
        return 0;
    }

    /// <param name="FreedAt">A compaction up to this version frees the entry.</param>
    /// <param name="Bytes">The space that it represents.</param>
    /// <param name="IsIndex">It belongs to the index of changes, which also grows if keys are only added.</param>
    public readonly record struct Entry(ulong FreedAt, double Bytes, bool IsIndex = false);
}
