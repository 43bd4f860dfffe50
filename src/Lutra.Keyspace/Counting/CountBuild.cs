using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Raft;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Counting;

/// <summary>Counts that readers are building, and the applier's changes meanwhile.</summary>
internal sealed class CountBuild(int bucketKeys)
{
    /// <summary>With more changes, building again later is cheaper.</summary>
    private const int ChangeBytesMax = 8 * 1024 * 1024;
    private const int ChangeOverheadBytes = 48;

    // Applier only.
    private readonly List<(byte[] Key, int By, ulong Index)> changes = [];
    private long changeBytes;

    // One reader at a time.
    private readonly List<byte[]> starts = [KeyRange.All.From.ToArray()];
    private readonly List<int> counts = [0];
    private KeyRange remaining = KeyRange.All;
    private long? revision;
    private bool isReading;

    private CountBuckets? built;

    /// <summary>Null until the reader has finished.</summary>
    public CountBuckets? Built => Volatile.Read(ref built);

    /// <summary>The position of the counted state.</summary>
    public LogPosition Position { get; private set; }

    /// <summary>False if the view lacks the state that is to be counted, or if an earlier slice has failed.</summary>
    /// <param name="unseen">The last entry whose changes may not have been noted.</param>
    public bool CanRead(TableView view, ulong unseen) =>
        !isReading && (revision is null ? view.Applied.Index.Value >= unseen : StateRecord.Load(view).Floor <= revision);

    /// <summary>Counts the next keys, at the revision of the first view. Returns null if more remain.</summary>
    public CountBuckets? Read(TableView view, ref long budget)
    {
        if (revision is null)
            (revision, Position) = (StateRecord.Load(view).Revision, view.Applied);
        isReading = true;
        var walk = new LiveKeyCursor(view, remaining, revision.Value) { Budget = budget };
        CountBuckets.Cut(walk, starts, counts, bucketKeys);
        (budget, isReading) = (walk.Budget, false);
        if (!walk.IsPaused)
            return new CountBuckets([.. starts], counts, bucketKeys);
        remaining = remaining with { From = walk.Key.ToArray() };
        return null;
    }

    /// <summary>Hands the counts from the reader to the applier.</summary>
    public void Finish(CountBuckets buckets) => Volatile.Write(ref built, buckets);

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
            if (index > Position.Index.Value)
                buckets.Change(key, by);
        }

        return true;
    }
}
