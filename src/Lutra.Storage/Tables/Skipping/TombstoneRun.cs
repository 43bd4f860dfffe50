namespace Lutra.Storage.Tables.Skipping;

/// <summary>The consecutive tombstones that a cursor is passing. A short run costs neither a lock nor an allocation.</summary>
/// <param name="sequence">The <see cref="RecentPuts.Sequence"/> of the cursor's view.</param>
internal struct TombstoneRun(GapIndex gaps, long sequence)
{
    // The tombstones since the index was last consulted: where they start, which is empty before the first time, and their newest version.
    private ReadOnlyMemory<byte> start;
    private ulong newest;
    private int count;

    /// <summary>The cursor has reached a key that is not deleted, or was moved elsewhere.</summary>
    public void End() => (start, newest, count) = (default, 0, 0);

    /// <summary>Adds the cursor's key. True if the reader would find no live key before <paramref name="end"/>.</summary>
    public bool TrySkip(ReadOnlySpan<byte> key, ulong version, ulong versionMax, out ReadOnlyMemory<byte> end)
    {
        end = default;
        newest = Math.Max(newest, version);
        if (++count < gaps.Stride)
            return false;
        byte[] next = [.. key, 0];
        if (!start.IsEmpty)
            gaps.Add(start.Span, next, new Gap(newest, sequence, count));
        var skips = gaps.TrySkip(next, versionMax, sequence, out end);
        (start, newest, count) = (skips ? end : next, 0, 0);
        return skips;
    }
}
