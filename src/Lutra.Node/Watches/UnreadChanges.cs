using Lutra.Keyspace.Reads;
using Lutra.Node.Model;

namespace Lutra.Node.Watches;

/// <summary>
/// Changes that a watch reads from the tables itself, because they did not fit in its queue. It takes each part from
/// <see cref="RecentParts"/> if another watch has just read it. Nothing stays pinned between steps. For the watch's reader only.
/// </summary>
/// <param name="end">The watch wants no later change of the same revision.</param>
internal sealed class UnreadChanges(WatchHub hub, Watcher watcher, ChangePosition position, ChangePosition end)
{
    // Bounds a step that reads large values only to find that they are filtered out.
    private const int ReadBytesMax = 4 * 1024 * 1024;

    private readonly List<WatchEvent> events = [];
    private ChangePosition position = position;
    private PartRequest request;
    private long sizeBytes;

    // Where the last revision among the events begins.
    private (ChangePosition Position, int Events, long SizeBytes) lastRevision;

    public bool IsDone => !position.IsBefore(end);

    /// <summary>The limit for the next batch, if revisions may be split. A step that meets a larger event raises it.</summary>
    public long BatchBytesMax { get; private set; } = hub.Tuning.StepBytes;

    /// <summary>The previous batch was partial, so the next one must end with that revision.</summary>
    public bool IsSplit { get; private set; }

    /// <summary>After the first partial batch of a revision: returns to its start, and opens a second reader for that revision alone.</summary>
    public UnreadChanges Rewind()
    {
        position = lastRevision.Position;
        return new(hub, watcher, position, end.Revision > position.Revision ? new(position.Revision + 1) : end);
    }

    /// <summary>Returns a batch with events, or null if this step completed none. Throws <see cref="LutraException"/>: compacted.</summary>
    public SharedBatch? Step()
    {
        if (TakeRecent() is { } known)
            return known;
        if (Read() is not { } part)
            return null;
        hub.RecentParts.Add(part);
        return Take(part);
    }

    /// <summary>The next batch if another watch has just read it, else null. It does not read the tables.</summary>
    public SharedBatch? TakeRecent()
    {
        if (events.Count == 0)
        {
            var floor = Math.Min(hub.CompactRevision.Value, watcher.History?.Floor ?? long.MaxValue);
            var from = new ReadProgress(position, BatchBytesMax, IsSplit);
            request = new(from, end, position.Revision > floor, watcher.Interest, watcher.AllowsPartial, watcher.ClearedAt);
        }

        if (hub.RecentParts.Find(request) is not { } known)
            return null;
        CoveragePoints.WatchSharesPart.Hit();
        return Take(known);
    }

    private SharedBatch Take(Part part)
    {
        events.Clear();
        (sizeBytes, lastRevision) = (0, (part.LastRevision, 0, 0));
        (position, BatchBytesMax, IsSplit) = part.Next;
        return new SharedBatch(part.Events, part.SizeBytes);
    }

    private Part? Read()
    {
        using var view = hub.Pin();
        view.CheckSameHistory(watcher.ClearedAt);
        using var changes = view.ChangesFrom(position, view.FloorWith(watcher.History));
        for (var (scanned, readBytes) = (0, 0); (position = changes.Position).IsBefore(end); changes.Next(), scanned++)
        {
            if (scanned == hub.Tuning.StepChanges || readBytes > ReadBytesMax)
                return null;
            if (!watcher.Range.Contains(changes.Key.Span))
                continue;
            var change = changes.Read(watcher.WantsPrevious);
            readBytes += SharedBatch.SizeOf(change);
            if (watcher.Wants(change) && !TryAdd(change))
                return Cut(SharedBatch.SizeOf(change));
        }

        return events.Count > 0 ? ToPart(isPartial: false) : null;
    }

    private bool TryAdd(WatchEvent change)
    {
        if (events.Count == 0 || lastRevision.Position.Revision != position.Revision)
            lastRevision = (position, events.Count, sizeBytes);
        var hasWholeRevision = lastRevision.Events > 0;
        var isFull = sizeBytes + SharedBatch.SizeOf(change) > BatchBytesMax;
        if (hasWholeRevision ? isFull || IsSplit : isFull && watcher.AllowsPartial)
            return false;
        events.Add(change);
        sizeBytes += SharedBatch.SizeOf(change);
        return true;
    }

    /// <summary>Ends the batch before the current event, after a whole revision if it has one.</summary>
    private Part? Cut(int eventBytes)
    {
        BatchBytesMax = Math.Max(hub.Tuning.StepBytes, eventBytes);
        if (lastRevision.Events == 0)
            return events.Count > 0 ? ToPart(isPartial: true) : null;
        events.RemoveRange(lastRevision.Events, events.Count - lastRevision.Events);
        (position, _, sizeBytes) = lastRevision;
        return ToPart(isPartial: false);
    }

    private Part ToPart(bool isPartial)
    {
        var upTo = new Revision(events[^1].Current.ModRevision.Value - (isPartial ? 1 : 0));
        var batch = new WatchBatch(upTo, [.. events]) { IsPartial = isPartial };
        return new Part(request, new EncodedEvents(batch), sizeBytes, lastRevision.Position, new(position, BatchBytesMax, isPartial));
    }
}
