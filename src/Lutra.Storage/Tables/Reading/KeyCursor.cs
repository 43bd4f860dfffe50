using Lutra.Storage.Tables.Skipping;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Walks distinct keys in order. It skips old versions, so a key costs the same however often it was written. Valid as long as its view.
/// </summary>
internal sealed class KeyCursor
{
    // Newest first: of several sources at the same key the first has the newer versions.
    private readonly KeySource[] sources;

    // The indexes of those at the current key, newest first; none at the end.
    private readonly int[] nearest;
    private readonly Action<KeyCursor>? moved;
    private int nearestCount;
    private TombstoneRun tombstones;
    private bool hasSought;

    /// <param name="moved">Called at the end of each move.</param>
    internal KeyCursor(KeySource[] sources, TombstoneRun tombstones, Action<KeyCursor>? moved)
    {
        this.moved = moved;
        this.sources = sources;
        this.tombstones = tombstones;
        nearest = new int[sources.Length];
    }

    public bool IsValid => nearestCount > 0;

    /// <summary>Valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Key => sources[Nearest[0]].Key;

    private ReadOnlySpan<int> Nearest =>
        nearestCount > 0 ? nearest.AsSpan(0, nearestCount) : throw new InvalidOperationException("The cursor is not positioned on a key.");

    /// <summary>Moves to the first key at or after <paramref name="key"/>.</summary>
    public bool Seek(ReadOnlySpan<byte> key)
    {
        tombstones.End();
        hasSought = true;
        foreach (var source in sources)
            source.Seek(key);
        return Arrive();
    }

    /// <summary>Like <see cref="Seek"/>, but never moves back. Sources that are far enough already cost no search.</summary>
    internal bool SeekForward(ReadOnlySpan<byte> key)
    {
        if (!hasSought)
            return Seek(key);
        tombstones.End();
        return SkipTo(key);
    }

    /// <summary>Finds the blocks at the current key again, because their memory may have been reused.</summary>
    /// <param name="key">A copy of <see cref="Key"/>.</param>
    internal void Reload(byte[] key)
    {
        foreach (var source in sources)
            source.Seek(key);
        FindNearest();
    }

    public bool Next()
    {
        tombstones.End();
        return Step();
    }

    /// <summary>
    /// Like <see cref="Next"/>, for a reader that has found the current key deleted or absent at <paramref name="versionMax"/>. It may
    /// skip further such keys. Only within a range for which <see cref="IMergeRule.MayBeSkipped"/> holds.
    /// </summary>
    internal bool SkipDeleted(ulong versionMax)
    {
        var newest = sources[Nearest[0]];
        if (newest.Version > versionMax)
            return Next();
        return tombstones.TrySkip(newest.Key, newest.Version, versionMax, out var end) ? SkipTo(end.Span) : Step();
    }

    /// <inheritdoc cref="KeySource.UnreadBytes"/>
    public int UnreadBytes(ulong versionMax) => sources[Nearest[0]].UnreadBytes(versionMax);

    /// <summary>
    /// Finds the newest version of the current key at or below <paramref name="versionMax"/>. The versions of a key never decrease from put
    /// to put, so the newest source that has one is right.
    /// </summary>
    /// <param name="value">Valid as long as the view.</param>
    public bool TryGet(ulong versionMax, out ulong version, out ReadOnlyMemory<byte> value) =>
        TryGet(versionMax, ValuePart.All, out version, out value);

    internal bool TryGet(ulong versionMax, ValuePart part, out ulong version, out ReadOnlyMemory<byte> value)
    {
        foreach (var source in Nearest)
        {
            if (sources[source].TryGet(versionMax, part, out version, out value))
                return true;
        }

        (version, value) = (0, default);
        return false;
    }

    private bool Step()
    {
        foreach (var source in Nearest)
            sources[source].Next();
        return Arrive();
    }

    private bool SkipTo(ReadOnlySpan<byte> key)
    {
        foreach (var source in sources)
        {
            if (source.IsValid && source.Key.SequenceCompareTo(key) < 0)
                source.Seek(key);
        }

        return Arrive();
    }

    private bool Arrive()
    {
        FindNearest();
        moved?.Invoke(this);
        return IsValid;
    }

    // There are few sources: comparing all of them is cheaper than keeping them sorted.
    private void FindNearest()
    {
        nearestCount = 0;
        ReadOnlySpan<byte> least = default;
        for (var source = 0; source < sources.Length; source++)
        {
            if (!sources[source].IsValid)
                continue;
            var key = sources[source].Key;
            var order = nearestCount == 0 ? -1 : key.SequenceCompareTo(least);
            if (order > 0)
                continue;
            if (order < 0)
            {
                nearestCount = 0;
                least = key;
            }

            nearest[nearestCount++] = source;
        }
    }
}
