using System.Collections.Immutable;

namespace Lutra.Keyspace;

/// <summary>Executes one delete operation after another. A range is deleted in slices, and nothing stays pinned between them.</summary>
internal sealed class KeyDeletion(KeyTable keys)
{
    private ImmutableArray<KeyValue>.Builder? previous;
    private KeyRange remaining;
    private long deleted;

    /// <summary>The operation has begun, and keys may remain.</summary>
    public bool IsRunning { get; private set; }

    public void Begin(KeyRange range, bool returnsPrevious)
    {
        (remaining, deleted, IsRunning) = (range, 0, true);
        previous = returnsPrevious ? ImmutableArray.CreateBuilder<KeyValue>() : null;
    }

    /// <summary>Deletes keys until the slice is full; true if none remain.</summary>
    public bool Step()
    {
        if (remaining.IsSingleKey)
            DeleteKey(remaining.From.Span);
        else if (!DeleteSlice())
            return false;
        IsRunning = false;
        return true;
    }

    public DeleteResult TakeResult() => new(new Revision(keys.Revision), deleted, previous?.DrainToImmutable() ?? []);

    private void DeleteKey(ReadOnlySpan<byte> key)
    {
        if (!keys.TryFind(key, keys.Revision, out var found))
            return;
        previous?.Add(found.ToKeyValue(key, withValue: true));
        keys.Delete(key, found.Lease);
        deleted = 1;
    }

    private bool DeleteSlice()
    {
        using var view = keys.Pin();
        var walk = new LiveKeyCursor(view, remaining, keys.Revision);
        var needsVersion = previous is not null || LeaseReader.MayHaveKeys(view);
        for (; needsVersion ? walk.MoveNext() : walk.MoveNextKey(); deleted++)
        {
            if (keys.IsSliceFull)
            {
                remaining = remaining with { From = walk.Key.ToArray() };
                return false;
            }

            keys.ReportProgress();
            previous?.Add(walk.Version.ToKeyValue(walk.Key, withValue: true));
            keys.Delete(walk.Key, needsVersion ? walk.Version.Lease : 0);
        }

        return true;
    }
}
