namespace Lutra.Keyspace;

/// <summary>Counts that a reader is building, and the applier's changes meanwhile.</summary>
internal sealed class CountBuild
{
    /// <summary>With more changes, building again later is cheaper.</summary>
    private const int ChangeBytesMax = 8 * 1024 * 1024;
    private const int ChangeOverheadBytes = 48;

    // Applier only.
    private readonly List<(byte[] Key, int By, ulong Index)> changes = [];
    private long changeBytes;
    private ulong builtAt;
    private CountBuckets? built;

    /// <summary>Null until the reader has finished.</summary>
    public CountBuckets? Built => Volatile.Read(ref built);

    /// <summary>Hands the counts from the reader to the applier.</summary>
    /// <param name="at">The log index of the counted state.</param>
    public void Finish(CountBuckets buckets, ulong at)
    {
        builtAt = at;
        Volatile.Write(ref built, buckets);
    }

    public void Note(ReadOnlySpan<byte> key, int by, ulong index)
    {
        changeBytes += ChangeOverheadBytes + key.Length;
        if (changeBytes <= ChangeBytesMax)
            changes.Add((key.ToArray(), by, index));
    }

    /// <summary>Applies the changes since the counted state. False if there were too many.</summary>
    public bool Replay(CountBuckets buckets)
    {
        if (changeBytes > ChangeBytesMax)
            return false;
        foreach (var (key, by, index) in changes)
        {
            if (index > builtAt)
                buckets.Change(key, by);
        }

        return true;
    }
}
