using System.Runtime.ExceptionServices;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Checks;

namespace Lutra.Node.Watches;

/// <summary>
/// One watch, between the hub and its reader. The hub queues events until the queue is full, and then suspends the watch. It resumes when
/// the reader has taken everything, so a slow watch needs bounded memory and does not affect others.
/// </summary>
/// <param name="number">Increases with each watch of a node.</param>
/// <param name="next">The first wanted revision.</param>
/// <param name="signal">Called when there may be something to take, from any thread and under a lock: it must return at once.</param>
/// <param name="memory">Pays for the queue; null: only its size limits it.</param>
internal sealed class Watcher(WatchHub hub, long number, WatchOperation watch, long next, Action signal, IWatchMemory? memory = null)
{
    // The capacity that an empty queue may keep.
    private const int IdleCapacity = 16;

    private readonly Lock gate = new();
    private readonly Queue<(SharedBatch Batch, int Slot)> queue = new();
    private long queuedBytes;

    // The reader may still be sending it.
    private (SharedBatch Batch, int Slot)? taken;

    // Both follow the queue.
    private UnreadChanges? unread;
    private Exception? failure;

    // Dropped at the end, because it keeps the whole call in memory, and the hub may hold a closed watch for a while.
    private Action signal = signal;

    private bool isSuspended = true;
    private volatile bool isClosed;
    private volatile WatchGroup? group;
    private volatile HistoryHold? history;

    // It was not behind when it resumed, so it has progress to report before the hub has seen it.
    private bool resumedAtEnd;

    // Everything that the watch wants before this revision was handed to it.
    private long next = next;

    public long Number => number;

    /// <summary>Whose share of the <see cref="WatchLimit"/> it takes.</summary>
    public string User { get; init; } = "";

    /// <summary>Identifies the history to which its revisions belong; see <see cref="StateRecord.ClearedAt"/>.</summary>
    public ulong ClearedAt { get; init; }

    /// <summary>The compacted revision at the start, or when <see cref="TakeProgressAfterCompaction"/> last had a result.</summary>
    public Revision KnownCompaction { get; set; }

    public bool HasUnreportedCompaction => hub.CompactRevision != KnownCompaction;

    /// <summary>The same for all watches of a connection.</summary>
    public IWatchMemory? Account => memory;

    /// <summary>Set before the first batch is taken; null if nobody is charged.</summary>
    public IScanAccount? ScanAccount { get; set; }

    public KeyRange Range => watch.Range;

    public bool WantsPrevious => watch.ReturnPrevious;

    public WatchInterest Interest => new(watch.Range, watch.NoPuts, watch.NoDeletes, watch.ReturnPrevious);

    public bool AllowsPartial => watch.AllowPartialRevisions;

    public bool IsClosed => isClosed;

    /// <summary>Keeps its changes readable while it is in no group, unless it was suspended because its reader is slow.</summary>
    public HistoryHold? History => history;

    /// <summary>The last revision that the watch no longer needs from the hub.</summary>
    public long Before => Volatile.Read(ref next) - 1;

    /// <summary>The scan that serves it; null while it is suspended. Set by the hub only, like the next six members.</summary>
    public WatchGroup? Group
    {
        get => group;
        set => group = value;
    }

    /// <summary>False until the hub has first looked for its group.</summary>
    public bool WasPlaced { get; set; }

    /// <summary>See <see cref="WatcherSet"/>.</summary>
    public Watcher? NextTwin { get; set; }

    public Watcher? PreviousTwin { get; set; }

    /// <summary>Its events in the current step.</summary>
    public EventChain? Collected { get; set; }

    /// <summary>The changes that were matched with it in the current step, for all of its twins.</summary>
    public int Matches { get; set; }

    /// <summary>Where it has changes in the large revision that is being scanned.</summary>
    public (ChangePosition From, ChangePosition End)? Located { get; set; }

    /// <summary>Marks the position of a removed watcher in an index.</summary>
    public bool IsPlaceholder { get; private init; }

    public Watcher Placeholder => new(hub, number, watch, long.MaxValue, static () => { }) { IsPlaceholder = true };

    public bool Wants(WatchEvent change) => !(change.IsDelete ? watch.NoDeletes : watch.NoPuts);

    /// <summary>
    /// The next batch; null if there is none yet, and then <c>signal</c> is called. For the reader only. Throws
    /// <see cref="LutraException"/>: compacted, or the node stops.
    /// </summary>
    public WatchBatch? TryTake()
    {
        var batch = TakeQueued(out var toRead) ?? toRead?.Step();
        if (batch is null && toRead is not null)
            signal();
        return batch?.Batch;
    }

    /// <summary>Like <see cref="TryTake"/>, but reads no events from the tables. The batch stays charged until the next call.</summary>
    /// <param name="toRead">What the caller must read next instead, or null.</param>
    public SharedBatch? TakeQueued(out UnreadChanges? toRead)
    {
        toRead = null;
        lock (gate)
        {
            ThrowIfClosed();
            ReleaseTaken();
            if (queue.TryDequeue(out var queued))
            {
                queuedBytes -= queued.Batch.SizeBytes;
                taken = queued;
                return queued.Batch;
            }

            if (queue.Capacity > IdleCapacity)
                queue.TrimExcess(IdleCapacity);
            toRead = unread = unread is { IsDone: false } ? unread : null;
            if (!isSuspended || toRead is not null)
                return null;
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            resumedAtEnd = hub.CheckAvailable(next, ClearedAt, history ??= hub.Hold()) < next;
            isSuspended = false;
        }

        RaceWindow.Here();
        hub.Notify(this);
        return null;
    }

    /// <summary>The revision up to which everything was taken; none if the watch is behind or waits for a future revision.</summary>
    public Revision Progress()
    {
        // Read first: a watch that is live after this has been given everything up to it.
        var dispatched = hub.DispatchedFor(this);
        RaceWindow.Here();
        lock (gate)
        {
            if (isSuspended || queue.Count > 0 || Before > hub.Revision)
                return default;
            var isLive = hub.IsLive(group);
            resumedAtEnd &= !isLive;
            return new Revision(isLive ? Math.Max(dispatched, Before) : resumedAtEnd ? Before : 0);
        }
    }

    /// <summary>Like <see cref="Progress"/>, but if events are queued, the revision before the first of them.</summary>
    public Revision FinalProgress()
    {
        var progress = Progress();
        lock (gate)
            return queue.TryPeek(out var first) ? new Revision(first.Batch.Batch.Events[0].Current.ModRevision.Value - 1) : progress;
    }

    /// <summary>
    /// Returns <see cref="Progress"/> once after each compaction, and otherwise none. The revision from which the client would resume may
    /// be gone, so it needs a newer one before this node fails. For the reader only.
    /// </summary>
    public Revision TakeProgressAfterCompaction()
    {
        var compacted = hub.CompactRevision;
        if (compacted == KnownCompaction)
            return default;
        var progress = Progress();
        if (progress < compacted)
            return default;
        KnownCompaction = compacted;
        return progress;
    }

    public void ThrowIfClosed()
    {
        if (isClosed)
            throw new LutraException(LutraError.Stopped, "The node is stopping. Resume the watch on another node.");
    }

    public void Wake() => signal();

    public void Close()
    {
        Clear();
        signal = static () => { };
        hub.Close(this);
    }

    /// <summary>The node stops. Called by the hub.</summary>
    public void End()
    {
        Clear();
        signal();
    }

    /// <summary>Returns the hold that the watch no longer owns: its previous one, or the new one if it is closed.</summary>
    public HistoryHold? ExchangeHistory(HistoryHold? other)
    {
        lock (gate)
        {
            if (!isClosed)
                (history, other) = (other, history);
            return other;
        }
    }

    /// <summary>False if the watch's account has no memory for the batch. Called by the hub.</summary>
    /// <param name="sizeBytes">The size of the queue afterwards.</param>
    public bool TryEnqueue(SharedBatch batch, out long sizeBytes)
    {
        hub.HubOnly.Check();
        sizeBytes = 0;
        lock (gate)
        {
            if (isClosed || !batch.TryHold(memory, out var slot))
                return false;
            Rule.Holds(batch.Batch.Revision.Value >= Before, "A watch gets its revisions in order.");
            queue.Enqueue((batch, slot));
            sizeBytes = queuedBytes += batch.SizeBytes;
            Volatile.Write(ref next, batch.Batch.Revision.Value + 1);
        }

        signal();
        return true;
    }

    /// <summary>The watch has left its group, which had scanned everything before <paramref name="revision"/>. Called by the hub.</summary>
    /// <param name="skipped">Changes before that revision which the watch wants and did not get.</param>
    public void Suspend(long revision, (ChangePosition From, ChangePosition End)? skipped = null, Exception? failure = null)
    {
        hub.HubOnly.Check();
        if (skipped is null)
            ExchangeHistory(null)?.Dispose();
        lock (gate)
        {
            if (isClosed)
                return;
            (isSuspended, this.failure) = (true, failure);
            unread = skipped is var (from, end) ? new UnreadChanges(hub, this, from, end) : null;
            Volatile.Write(ref next, Math.Max(next, revision));
        }

        signal();
    }

    private void Clear()
    {
        lock (gate)
        {
            // A suspended watch reports no progress, which would overtake the events that are dropped here.
            (isClosed, isSuspended) = (true, true);
            history?.Dispose();
            history = null;
            ReleaseTaken();
            while (queue.TryDequeue(out var queued))
                queued.Batch.Release(queued.Slot);
        }
    }

    private void ReleaseTaken()
    {
        taken?.Batch.Release(taken.Value.Slot);
        taken = null;
    }
}
