using System.Collections.Immutable;

namespace Lutra.Node.Watches;

/// <summary>
/// One watch. While its reader keeps up, the hub queues changes for it. When the queue is full, it reads from the tables at its reader's
/// speed until it has caught up. A slow watch therefore needs bounded memory and does not affect others.
/// </summary>
/// <param name="number">Increases with each watch of a node.</param>
/// <param name="next">The first wanted revision.</param>
/// <param name="signal">Called when there may be something to take, from any thread and under a lock: it must return at once.</param>
internal sealed class Watcher(WatchHub hub, long number, WatchOperation watch, long next, Action signal)
{
    private const int PulledBytesMax = 256 * 1024;
    private const int PulledChangesMax = 4096;
    private const int EventOverheadBytes = 128;

    private readonly Lock gate = new();
    private readonly Queue<(WatchBatch Batch, int SizeBytes)> queue = new();
    private int queuedBytes;
    private bool keepsUp;
    private bool closed;

    // The first revision that was neither queued nor read.
    private long next = next;

    public long Number => number;

    public KeyRange Range => watch.Range;

    public bool WantsPrevious => watch.ReturnPrevious;

    /// <summary>Changes that the hub collects during a step. Used by the hub only.</summary>
    public List<WatchEvent> Gathered { get; } = [];

    /// <summary>Marks the position of a removed watcher in the hub's index.</summary>
    public bool IsPlaceholder { get; private init; }

    public Watcher Placeholder => new(hub, number, watch, long.MaxValue, static () => { }) { IsPlaceholder = true };

    public bool Wants(WatchEvent change) =>
        change.Current.ModRevision.Value >= Volatile.Read(ref next) && !(change.IsDelete ? watch.NoDeletes : watch.NoPuts);

    /// <summary>
    /// The next batch; null if there is none yet, and then <c>signal</c> is called. For the reader only. Throws
    /// <see cref="LutraException"/>: compacted, or the node stops.
    /// </summary>
    public WatchBatch? TryTake()
    {
        while (true)
        {
            lock (gate)
            {
                if (closed)
                    throw new LutraException(LutraError.Stopped, "The node is stopping. Resume the watch on another node.");
                if (queue.TryDequeue(out var queued))
                {
                    queuedBytes -= queued.SizeBytes;
                    return queued.Batch;
                }

                if (keepsUp)
                    return null;
            }

            if (Pull(out var hasCaughtUp) is { } pulled)
                return pulled;
            if (hasCaughtUp)
                hub.TryJoin(this);
        }
    }

    /// <summary>The revision up to which everything was taken; none if unknown.</summary>
    public Revision Progress() => hub.ProgressOf(this);

    public void Close() => hub.Close(this);

    /// <summary>The node stops. Called by the hub.</summary>
    public void End()
    {
        lock (gate)
            closed = true;
        signal();
    }

    /// <summary>The last revision that the watch no longer needs. Used by the hub.</summary>
    public long Before => Volatile.Read(ref next) - 1;

    /// <summary>
    /// Lets the hub queue changes from now on, unless the watch still needs one up to <paramref name="dispatched"/>. Called by the hub.
    /// </summary>
    public bool Join(long dispatched)
    {
        lock (gate)
            return keepsUp = next > dispatched;
    }

    /// <summary>False if the queue is full: the watch now reads from the tables. Called by the hub.</summary>
    public bool Offer(WatchBatch batch)
    {
        var sizeBytes = SizeBytes(batch.Events);
        lock (gate)
        {
            if (queue.Count > 0 && queuedBytes + sizeBytes > hub.QueuedBytesMax)
            {
                CoveragePoints.WatchFellBehind.Hit();
                return keepsUp = false;
            }

            queue.Enqueue((batch, sizeBytes));
            queuedBytes += sizeBytes;
            Volatile.Write(ref next, batch.Revision.Value + 1);
        }

        signal();
        return true;
    }

    /// <summary>Whether it was in the hub's index. Called by the hub.</summary>
    public bool LeaveHub()
    {
        lock (gate)
        {
            var stood = keepsUp;
            keepsUp = false;
            return stood;
        }
    }

    /// <summary>The hub skipped changes that the watch may need.</summary>
    public void FallBehind()
    {
        lock (gate)
            keepsUp = false;
        signal();
    }

    /// <summary>Called by the hub.</summary>
    public bool HasTakenAllUpTo(long dispatched)
    {
        lock (gate)
            return keepsUp && queue.Count == 0 && next <= dispatched + 1;
    }

    private WatchBatch? Pull(out bool hasCaughtUp)
    {
        using var view = hub.Pin();
        hasCaughtUp = next > view.Revision.Value;
        if (hasCaughtUp)
            return null;
        var first = next;
        if (first >= view.CompactRevision.Value && hub.Pulled.Find(watch, first) is { } known)
        {
            CoveragePoints.WatchGivenWhatAnotherRead.Hit();
            Volatile.Write(ref next, known.Revision.Value + 1);
            return known;
        }

        using var changes = view.ChangesFrom(new Revision(first));
        var events = ImmutableArray.CreateBuilder<WatchEvent>();
        var (bytes, seen) = (0, 0);
        while (changes.Revision is { Value: > 0 } revision && bytes < PulledBytesMax && seen < PulledChangesMax)
        {
            for (; changes.Revision == revision; changes.Next(), seen++)
            {
                if (!Range.Contains(changes.Key.Span))
                    continue;
                var change = changes.Read(WantsPrevious);
                if (!Wants(change))
                    continue;
                events.Add(change);
                bytes += SizeBytes(change);
            }

            Volatile.Write(ref next, revision.Value + 1);
        }

        // The first revision of the empty store has no change.
        if (changes.Revision.Value == 0)
            Volatile.Write(ref next, view.Revision.Value + 1);
        if (events.Count == 0)
            return null;
        var pulled = new WatchBatch(new Revision(next - 1), events.DrainToImmutable());
        hub.Pulled.Add(watch, first, pulled, bytes);
        return pulled;
    }

    private static int SizeBytes(ImmutableArray<WatchEvent> events)
    {
        var bytes = 0;
        foreach (var change in events)
            bytes += SizeBytes(change);
        return bytes;
    }

    private static int SizeBytes(WatchEvent change) =>
        EventOverheadBytes + change.Current.Key.Length + change.Current.Value.Length + (change.Previous?.Value.Length ?? 0);
}
