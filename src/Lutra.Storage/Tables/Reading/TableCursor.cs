namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Walks entries forwards and backwards: keys ascending, versions of a key descending. Valid as long as its view. If two sources have the
/// same (key, version), it returns the newer one.
/// </summary>
internal sealed class TableCursor : IDisposable
{
    // Newest first: the order decides between equal entries.
    private readonly EntryCursor[] sources;

    // Indexes of the sources that have a current entry, sorted by it in the direction of the walk.
    private readonly int[] nearest;
    private int nearestCount;
    private bool isForward = true;
    private byte[] lastKey = [];

    internal TableCursor(EntryCursor[] sources)
    {
        this.sources = sources;
        nearest = new int[sources.Length];
    }

    public bool IsValid => nearestCount > 0;

    /// <summary>Valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Key => Current.Key;

    public ulong Version => Current.Version;

    /// <summary>Valid as long as the view; in a scan until the cursor moves.</summary>
    public ReadOnlyMemory<byte> Value => Current.Value;

    /// <inheritdoc cref="EntryCursor.IsReference"/>
    internal bool IsReference => Current.IsReference;

    /// <inheritdoc cref="EntryCursor.UnreadBytes"/>
    internal int UnreadBytes => Current.UnreadBytes;

    private EntryCursor Current =>
        nearestCount > 0 ? sources[nearest[0]] : throw new InvalidOperationException("The cursor is not positioned on an entry.");

    /// <summary>
    /// Moves to the first entry at or after (<paramref name="key"/>, <paramref name="version"/>). Higher versions of a key come first.
    /// </summary>
    public bool Seek(ReadOnlySpan<byte> key, ulong version)
    {
        foreach (var source in sources)
            source.Seek(key, version);
        return Gather(forward: true);
    }

    /// <summary>Moves to the last entry before (<paramref name="key"/>, <paramref name="version"/>).</summary>
    public bool SeekBefore(ReadOnlySpan<byte> key, ulong version)
    {
        foreach (var source in sources)
            source.SeekBefore(key, version);
        return Gather(forward: false);
    }

    public bool Next()
    {
        if (!isForward)
        {
            // The other sources are before the current entry, so all of them seek to it first.
            var version = Version;
            Seek(RememberKey(), version);
        }
        Advance();
        return IsValid;
    }

    public bool Previous()
    {
        if (isForward)
        {
            var version = Version;
            return SeekBefore(RememberKey(), version);
        }
        Advance();
        return IsValid;
    }

    public void Dispose() => nearestCount = 0;

    private bool Gather(bool forward)
    {
        isForward = forward;
        nearestCount = 0;
        for (var source = 0; source < sources.Length; source++)
        {
            if (!sources[source].IsValid)
                continue;
            nearest[nearestCount] = source;
            var place = nearestCount++;
            for (; place > 0 && Order(nearest[place], nearest[place - 1]) < 0; place--)
                (nearest[place], nearest[place - 1]) = (nearest[place - 1], nearest[place]);
        }
        return IsValid;
    }

    /// <summary>Moves the nearest source, and all others that are at the same entry.</summary>
    private void Advance()
    {
        var current = Current;
        while (nearestCount > 1 && sources[nearest[1]].CompareTo(current.Key, current.Version) == 0)
            Advance(1);
        Advance(0);
    }

    private void Advance(int place)
    {
        var source = sources[nearest[place]];
        if (isForward)
            source.Next();
        else
            source.Previous();
        if (!source.IsValid)
        {
            nearestCount--;
            nearest.AsSpan(place + 1, nearestCount - place).CopyTo(nearest.AsSpan(place));
            return;
        }
        for (; place + 1 < nearestCount && Order(nearest[place + 1], nearest[place]) < 0; place++)
            (nearest[place], nearest[place + 1]) = (nearest[place + 1], nearest[place]);
    }

    /// <summary>Compares two sources in the direction of the walk; the newer one first if they are equal.</summary>
    private int Order(int left, int right)
    {
        var other = sources[right];
        var order = sources[left].CompareTo(other.Key, other.Version);
        if (order == 0)
            return left.CompareTo(right);
        return isForward ? order : -order;
    }

    private ReadOnlySpan<byte> RememberKey()
    {
        var key = Key;
        if (lastKey.Length < key.Length)
            lastKey = new byte[Math.Max(key.Length, 64)];
        key.CopyTo(lastKey);
        return lastKey.AsSpan(0, key.Length);
    }
}
