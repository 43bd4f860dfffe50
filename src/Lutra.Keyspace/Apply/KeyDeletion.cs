using Lutra.Keyspace.Reads;
using Lutra.Storage.Scheduling;

namespace Lutra.Keyspace.Apply;

/// <summary>Executes one delete operation after another. A range is deleted in slices, and nothing stays pinned between them.</summary>
internal sealed class KeyDeletion(KeyTable keys)
{
    // Bounds a slice that finds only tombstones.
    private const int SliceBudget = 65_536;

    private KeyRange remaining;

    public long Deleted { get; private set; }

    /// <summary>Where a read sees the keys that the operation deletes.</summary>
    public ReadPoint Before { get; private set; }

    /// <summary>The operation has begun, and keys may remain.</summary>
    public bool IsRunning { get; private set; }

    public void Begin(KeyRange range) => (remaining, Deleted, Before, IsRunning) = (range, 0, keys.Now, true);

    /// <summary>Deletes keys until the slice is full or none remain.</summary>
    public Work Advance()
    {
        if (remaining.IsSingleKey)
            DeleteKey(remaining.From.Span);
        else if (!DeleteSlice())
            return Work.Unfinished;
        IsRunning = false;
        return Work.Finished;
    }

    private void DeleteKey(ReadOnlySpan<byte> key)
    {
        if (keys.FindNewest(key) is not { Exists: true } found)
            return;
        keys.Delete(key, found.Lease);
        Deleted = 1;
    }

    private bool DeleteSlice()
    {
        using var view = keys.Pin();
        var walk = new LiveKeyCursor(view, remaining, keys.Revision) { Budget = SliceBudget };
        var needsLease = LeaseReader.MayHaveKeys(view);
        for (; needsLease ? walk.MoveNext(withValue: false) : walk.MoveNextKey(); Deleted++)
        {
            keys.Delete(walk.Key, needsLease ? walk.Version.Lease : 0);
            if (keys.IsSliceFull)
                walk.Budget = 0;
        }

        if (walk.IsPaused)
            remaining = remaining with { From = walk.Key.ToArray() };
        return !walk.IsPaused;
    }
}
