using System.Collections.Concurrent;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Node.Model.Options;
using Lutra.Storage.Checks;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Ahead;

namespace Lutra.Node.Watches;

/// <summary>
/// Distributes changes to watches. Each step serves the watches that have caught up, and then advances the scans of those that are behind.
/// All of it runs on one thread at a time, however many watches resume. Connections whose watches would delay the others are left
/// behind. Readers never wait for a step.
/// </summary>
internal sealed class WatchHub : IStage
{
    private const string StageName = "watch hub";

    // More if the queue is long, so that clients cannot open and close watches faster than the hub releases them.
    private const int NotifiedPerStepMin = 1024;

    // A step of a scan that is behind may take as long as this many of the live one.
    private const int LiveStepsMax = 16;

    private readonly KeyspaceStore keyspace;
    private readonly IScheduler scheduler;
    private readonly ConcurrentQueue<Watcher> notified = new();

    // Changed by steps only.
    private readonly WatchGroup live;
    private readonly CatchUpScans behind;
    private readonly GatheredWatches gathered;
    private long dispatched;
    private long announcedCompaction;
    private ulong clearedAt;
    private AuthState? auth;
    private volatile bool isPaused;

    private readonly Lock gate = new();
    private readonly HashSet<Watcher> open = [];
    private readonly WatchLimit limit;
    private long lastNumber;
    private bool ended;

    public WatchHub(KeyspaceStore keyspace, IScheduler scheduler, int watchesMax, WatchTuning tuning)
    {
        (this.keyspace, this.scheduler, limit, Tuning) = (keyspace, scheduler, new WatchLimit(watchesMax), tuning);
        var ahead = new ReadAhead(keyspace.Tables, scheduler.Ready);
        live = NewGroup(default);
        live.IsLive = true;
        behind = new CatchUpScans(keyspace, tuning, live, NewGroup);
        gathered = new GatheredWatches(tuning, scheduler, () => scheduler.Ready(this));
        RecentParts = new RecentParts(tuning.RecentPartsBytes);

        WatchGroup NewGroup(ChangePosition from) => new(tuning, from, ahead, () => scheduler.Ready(this));
    }

    public WatchTuning Tuning { get; }

    public RecentParts RecentParts { get; }

    /// <summary>Guards what only the hub may do to its watchers.</summary>
    public StageOnly HubOnly { get; } = new(StageName);

    public string Name => StageName;

    public StageKind Kind => StageKind.Prompt;

    /// <summary>The newest revision of the store.</summary>
    public long Revision => keyspace.Revision.Value;

    public Revision CompactRevision => keyspace.CompactRevision;

    /// <summary>The number of open watches.</summary>
    public int Count
    {
        get
        {
            lock (gate)
                return open.Count;
        }
    }

    /// <summary>Open watches that are slow or have not caught up.</summary>
    public int Behind => Math.Max(0, Count - live.Count);

    private bool HasWatchesToPlace => !notified.IsEmpty || gathered.AreDue;

    private bool MayStepLive => !isPaused && !live.IsWaiting && !behind.IsJoining;

    /// <summary>Watches that have caught up were given everything up to this revision; 0 if the hub serves another history.</summary>
    public long DispatchedFor(Watcher watcher)
    {
        RaceWindow.Here();
        return Volatile.Read(ref clearedAt) == watcher.ClearedAt ? Volatile.Read(ref dispatched) : 0;
    }

    /// <summary>A new revision is visible to readers. Called by the applier.</summary>
    public void Published()
    {
        if (Volatile.Read(ref lastNumber) > 0)
            scheduler.Ready(this);
    }

    /// <summary>Throws <see cref="LutraException"/> if the changes were compacted, there are too many watches, or the node stops.</summary>
    /// <param name="from">The first wanted revision; none: after the newest one here.</param>
    /// <param name="user">Empty without authentication.</param>
    public Watcher Open(WatchOperation watch, Revision from, Action signal, IWatchMemory? memory = null, string user = "")
    {
        var history = keyspace.ClearedAt;
        if (from.Value > 0)
            CheckAvailable(from.Value, history);
        var next = from.Value > 0 ? from.Value : keyspace.Revision.Value + 1;
        RaceWindow.Here();
        lock (gate)
        {
            if (ended)
                throw new LutraException(LutraError.Stopped, "The node is stopping.");
            limit.Add(user);
            var watcher = new Watcher(this, Volatile.Read(ref lastNumber) + 1, watch, next, signal, memory)
            {
                User = user,
                ClearedAt = history,
                KnownCompaction = CompactRevision,
            };
            Volatile.Write(ref lastNumber, watcher.Number);
            open.Add(watcher);
            return watcher;
        }
    }

    public void Close(Watcher watcher)
    {
        lock (gate)
        {
            if (!open.Remove(watcher) || ended)
                return;
            limit.Remove(watcher.User);
        }

        Notify(watcher);
    }

    /// <summary>A watch has resumed or was closed.</summary>
    public void Notify(Watcher watcher)
    {
        notified.Enqueue(watcher);
        scheduler.Ready(this);
    }

    public KeyspaceView Pin() => keyspace.Pin();

    public HistoryHold Hold() => keyspace.Hold();

    public bool IsLive(WatchGroup? group) => group == live;

    /// <summary>Returns the newest revision. Throws <see cref="LutraException"/> if <paramref name="revision"/> was compacted and is not held.</summary>
    /// <param name="watchClearedAt">See <see cref="Watcher.ClearedAt"/>.</param>
    public long CheckAvailable(long revision, ulong watchClearedAt, HistoryHold? history = null)
    {
        using var view = Pin();
        view.CheckSameHistory(watchClearedAt);
        view.CheckWatchable(revision, view.FloorWith(history));
        return view.Revision.Value;
    }

    public bool Step()
    {
        if (live.Count == 0 && behind.IsEmpty && !HasWatchesToPlace)
            return false;
        using var view = Pin();

        // The tables are published before the permissions against which readers check their events. Another step follows.
        if (view.Applied.Index > keyspace.Applied.Index)
            return false;
        if (keyspace.Auth is { IsEnabled: true } current && current != auth)
        {
            // Users or roles have changed, so idle readers must check their permission again.
            auth = current;
            WakeReaders();
        }

        if (view.State.ClearedAt != clearedAt)
            BeginHistory(view.State.ClearedAt);
        var end = new ChangePosition(view.Revision.Value + 1);
        if (live.Count == 0)
            live.Position = end;
        if (HasWatchesToPlace)
            PlaceNotified();
        if (MayStepLive)
            StepLive(view, end);
        RaceWindow.Here();
        Volatile.Write(ref dispatched, live.Position.Revision - 1);
        behind.Step(view);
        live.AdvanceHistory(keyspace);
        AnnounceCompaction();
        if (!RecentParts.IsEmpty && Behind == 0)
            RecentParts.Clear();
        return (live.Position.IsBefore(end) && MayStepLive) || behind.CanStep || HasWatchesToPlace;
    }

    /// <summary>The node stops: ends all watches.</summary>
    public void End()
    {
        lock (gate)
        {
            ended = true;
            foreach (var watcher in open)
                watcher.End();
        }
    }

    /// <summary>
    /// After many deliveries the scan pauses, unless changes are waiting. The next changes then share a batch and a message, which cost
    /// node and client far more than an event.
    /// </summary>
    private void StepLive(KeyspaceView view, ChangePosition end)
    {
        var before = live.Deliveries;
        for (var left = LiveStepsMax; left > 0 && live.Position.IsBefore(end) && !live.IsWaiting; left--)
            live.Step(view, end, behind.Add);
        var pauseMillis = Math.Min((live.Deliveries - before) / Tuning.DeliveriesPerMilli, Tuning.PauseMillisMax);
        if (pauseMillis == 0 || live.Position.IsBefore(end))
            return;
        isPaused = true;
        scheduler.After(TimeSpan.FromMilliseconds(pauseMillis), () =>
        {
            isPaused = false;
            scheduler.Ready(this);
        });
    }

    /// <summary>Lets idle readers call <see cref="Watcher.TakeProgressAfterCompaction"/> once the scan has passed a compaction.</summary>
    private void AnnounceCompaction()
    {
        var compacted = CompactRevision.Value;
        if (compacted == announcedCompaction || dispatched < compacted)
            return;
        announcedCompaction = compacted;
        WakeReaders();
    }

    private void WakeReaders()
    {
        lock (gate)
        {
            foreach (var watcher in open)
                watcher.Wake();
        }
    }

    /// <summary>A follower has discarded its copy. All watches are suspended, and end when they try to resume.</summary>
    private void BeginHistory(ulong next)
    {
        live.Dissolve();
        behind.Dissolve();
        Volatile.Write(ref dispatched, 0);
        Volatile.Write(ref clearedAt, next);
    }

    // The oldest go first, so that the later ones can join their groups.
    private void PlaceNotified()
    {
        List<Watcher> taken = [];
        for (var left = Math.Max(NotifiedPerStepMin, notified.Count / 2); left > 0 && notified.TryDequeue(out var next); left--)
        {
            if (!gathered.TryAdd(next, live.Position.Revision))
                taken.Add(next);
        }

        gathered.TakeDue(taken);
        foreach (var watcher in taken.OrderBy(static watcher => watcher.Before))
            Place(watcher);
    }

    private void Place(Watcher watcher)
    {
        var from = new ChangePosition(watcher.Before + 1);
        watcher.WasPlaced = true;
        if (watcher.IsClosed)
            watcher.Group?.Remove(watcher);
        else if (watcher.ClearedAt != clearedAt)
            watcher.Suspend(from.Revision);
        else if (from.IsBefore(live.Position))
            behind.Add(watcher, from);
        else
            live.Add(watcher);
    }
}
