using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Storage.Tables.Ahead;

namespace Lutra.Node.Watches;

/// <summary>
/// Watches that are served by one scan of the changes. Between steps it pins nothing, but holds the history from its position on, so that a
/// compaction does not end watches that only wait for the scan. Hub only.
/// </summary>
/// <param name="wake">Called when the group no longer <see cref="IsWaiting"/>.</param>
internal sealed class WatchGroup(WatchTuning tuning, ChangePosition position, ReadAhead ahead, Action wake)
{
    // Queueing a batch takes about as long as this many matches.
    private const int DeliveryMatches = 16;

    private readonly WatcherSet members = new();
    private readonly List<Watcher> found = [];
    private readonly List<Watcher> touched = [];
    private HistoryHold? history;
    private ReadWindow window = new();
    private long unchargedChanges;

    /// <summary>The first change that was not scanned. It lies within a revision only if that has more changes than a step scans.</summary>
    public ChangePosition Position { get; set; } = position;

    /// <summary>Whether it serves the watches that have caught up. Writes cause that scan, so the watches do not pay for it.</summary>
    public bool IsLive { get; set; }

    public int Count => members.Count;

    /// <summary>Cold values of its next changes are being loaded. It must not step meanwhile.</summary>
    public bool IsWaiting => window.IsLoading;

    /// <summary>The first revision for which it has not read ahead.</summary>
    public long WindowEnd => window.End;

    /// <summary>The batches that it has queued for watches so far.</summary>
    public long Deliveries { get; private set; }

    public void Add(Watcher watcher)
    {
        members.Add(watcher);
        watcher.Group = this;
        KeepOlder(watcher.ExchangeHistory(null));

        // A watch that was behind at the last compaction had no progress to report then.
        if (watcher.HasUnreportedCompaction)
            watcher.Wake();
    }

    public void Remove(Watcher watcher)
    {
        members.Remove(watcher);
        watcher.Group = null;
        watcher.ExchangeHistory(history?.Share())?.Dispose();
        if (Count == 0)
            ReleaseHistory();
    }

    /// <summary>Lets go of compacted revisions once the scan has passed them.</summary>
    public void AdvanceHistory(KeyspaceStore keyspace)
    {
        var compacted = keyspace.CompactRevision.Value;
        if (history is null || Math.Max(history.Floor, 0) == compacted || Position.Revision <= compacted)
            return;
        var newest = keyspace.Hold();
        if (newest.Floor < Position.Revision)
            ReleaseHistory();
        KeepOlder(newest);
    }

    /// <summary>Takes over the watches of a group at the same position, which is not used any more.</summary>
    public void Absorb(WatchGroup other)
    {
        foreach (var watcher in other.members.ToArray())
            Add(watcher);
        KeepOlder(other.history);
    }

    /// <summary>Suspends all watches. Each resumes by itself, or finds out why it cannot.</summary>
    /// <param name="failure">What their readers get instead of further events; null if nothing failed.</param>
    public void Dissolve(Exception? failure = null)
    {
        window = new ReadWindow();
        foreach (var watcher in members.ToArray())
        {
            Remove(watcher);
            (watcher.Collected, watcher.Located, watcher.Matches) = (null, null, 0);
            watcher.Suspend(Position.Revision, failure: failure);
        }
    }

    /// <summary>Scans the next changes before <paramref name="end"/>, which is the position of another group or the end of the view.</summary>
    /// <param name="leaveBehind">Takes over watches that slow the scan down, and their position. Null to keep all.</param>
    public void Step(KeyspaceView view, ChangePosition end, Action<Watcher, ChangePosition>? leaveBehind = null)
    {
        var floor = view.FloorWith(history);
        if (Position.Revision < floor)
        {
            Dissolve();
            return;
        }

        var isLarge = Position.Sub > 0 || Position.Revision == end.Revision;
        if (!isLarge)
        {
            if (IsBeyondWindow(Position.Revision) && TryReadAhead(view, floor, end.Revision, leaveBehind))
                return;
            var work = new Work();
            isLarge = Collect(view, floor, end.Revision, work);
            Charge(work.Changes);
            ShareWithTwins();
            Deliver();
            if (leaveBehind is not null && Position.IsBefore(end))
                RemoveHeaviest(leaveBehind);
            touched.ForEach(static watcher => watcher.Matches = 0);
            touched.Clear();
        }

        if (isLarge)
            Locate(view, floor);
    }

    /// <summary>Divides scanned changes evenly. It waits until there is one for each watch, and so costs less than the scan.</summary>
    private void Charge(int changes)
    {
        if (IsLive || Count == 0)
            return;
        (var share, unchargedChanges) = Math.DivRem(unchargedChanges + changes, Count);
        if (share == 0)
            return;
        foreach (var watcher in members)
            watcher.ScanAccount?.AddScanned(share);
    }

    private void KeepOlder(HistoryHold? other)
    {
        if (history is null || other?.Floor < history.Floor)
            (history, other) = (other, history);
        other?.Dispose();
    }

    private void ReleaseHistory()
    {
        history?.Dispose();
        history = null;
    }

    private bool IsBeyondWindow(long revision) => revision >= window.End && ahead.IsNeeded;

    /// <summary>True if the group must wait. Watches that fill a whole window are left behind instead, if that is allowed.</summary>
    private bool TryReadAhead(KeyspaceView view, long floor, long endRevision, Action<Watcher, ChangePosition>? leaveBehind)
    {
        HashSet<WatchInterest> cold = [];
        LookAhead(view, floor, endRevision, cold);
        if (leaveBehind is null || !window.IsFull)
            return ahead.TryLoad(window, wake);
        window.Probes.Clear();
        foreach (var watcher in members.Where(watcher => cold.Contains(watcher.Interest)).ToArray())
        {
            Remove(watcher);
            leaveBehind(watcher, Position);
        }

        return false;
    }

    /// <summary>Fills a new window, with about the effort of one step.</summary>
    /// <param name="cold">Gets the interests that need the disk.</param>
    private void LookAhead(KeyspaceView view, long floor, long endRevision, HashSet<WatchInterest> cold)
    {
        window = new ReadWindow();
        using var changes = view.ChangesFrom(Position, floor);
        for (var (scanned, matches) = (0, 0); scanned < tuning.StepChanges && matches < tuning.StepMatches; scanned++, changes.Next())
        {
            if (changes.Position.Revision >= endRevision || (window.IsFull && changes.Position.Sub == 0))
                break;
            members.Find(changes.Key.Span, found);
            if (found.Count > 0 && changes.TryAddTo(window, ofPrevious: false))
                cold.UnionWith(found.Select(static watcher => watcher.Interest));
            matches += found.Count;
            found.RemoveAll(static watcher => !watcher.WantsPrevious);
            if (found.Count > 0 && changes.TryAddTo(window, ofPrevious: true))
                cold.UnionWith(found.Select(static watcher => watcher.Interest));
            found.Clear();
        }

        window.End = Math.Max(Position.Revision + 1, Math.Min(changes.Position.Revision, endRevision));
    }

    /// <summary>Collects the events of whole revisions. True if it stopped at a large one.</summary>
    private bool Collect(KeyspaceView view, long floor, long endRevision, Work work)
    {
        using var changes = view.ChangesFrom(Position, floor);
        while (changes.Position.Revision is var revision && revision < endRevision
            && work.Changes < tuning.StepChanges && work.Bytes < tuning.StepBytes && work.Matches < tuning.StepMatches)
        {
            for (; changes.Revision.Value == revision; changes.Next(), work.Changes++)
            {
                // Reads may turn out to be slow within a revision. The next step then begins it again, and reads ahead.
                var isLarge = IsLarge(changes.Position, work);
                if (isLarge || (work.Changes > 0 && IsBeyondWindow(revision)))
                {
                    Position = new ChangePosition(revision);
                    return isLarge;
                }

                Collect(changes, work);
            }
        }

        Position = new ChangePosition(Math.Min(changes.Position.Revision, endRevision));
        return false;
    }

    private bool IsLarge(ChangePosition at, Work work) =>
        at.Sub >= tuning.StepChanges || work.Bytes > tuning.RevisionBytesMax || work.Matches > 4L * tuning.StepMatches
        || (at.Sub > 0 && at.Revision == window.Overflowed);

    private void Collect(ChangeReader changes, Work work)
    {
        members.Find(changes.Key.Span, found);
        if (found.Count == 0)
            return;
        var at = changes.Position;
        var full = changes.Read(found.Exists(static watcher => watcher.WantsPrevious));
        var plain = full.Previous is null ? full : full with { Previous = null };
        long usedBytes = SharedBatch.SizeOf(full);
        foreach (var watcher in found)
        {
            if (watcher.Matches++ == 0)
                touched.Add(watcher);
            if (!watcher.Wants(full))
                continue;
            watcher.Collected = watcher.WantsPrevious
                ? (watcher.Collected ?? work.WithPrevious).Append(full, at, ref usedBytes)
                : (watcher.Collected ?? work.Plain).Append(plain, at, ref usedBytes);
        }

        work.Bytes += usedBytes;
        work.Matches += found.Count;
        found.Clear();
    }

    /// <summary>Gives each watch the whole revisions that the first of its ring has collected, from its own start on.</summary>
    private void ShareWithTwins()
    {
        for (int at = 0, rings = touched.Count; at < rings; at++)
        {
            var first = touched[at];
            var events = first.Collected?.Before(Position.Revision);
            for (var twin = first; events is not null && twin is not null; twin = WatcherSet.NextTwin(first, twin))
            {
                twin.Collected = events.After(twin.Before);
                twin.Collected?.Watches += 1;
                if (twin != first)
                    touched.Add(twin);
            }
        }
    }

    private void Deliver()
    {
        foreach (var watcher in touched)
        {
            var events = watcher.Collected;
            watcher.Collected = null;
            if (events is null)
                continue;
            Deliveries++;
            var isQueued = watcher.TryEnqueue(events.ToBatch(new Revision(Position.Revision - 1)), out var queuedBytes);
            if (isQueued && queuedBytes < tuning.QueueBytesMax)
                continue;
            CoveragePoints.WatchFellBehind.Hit();
            Remove(watcher);
            watcher.Suspend(Position.Revision, isQueued ? null : (events.First, events.Last.Next));
        }
    }

    /// <summary>Keeps the lightest connections that fit into a step. The others keep only their watches that had no changes.</summary>
    private void RemoveHeaviest(Action<Watcher, ChangePosition> leaveBehind)
    {
        long left = tuning.StepMatches;
        if (CostOf(touched) <= left)
            return;
        foreach (var connection in touched.Where(watcher => watcher.Group == this).GroupBy(static watcher => watcher.Account).OrderBy(CostOf))
        {
            left -= CostOf(connection);
            if (left >= 0)
                continue;
            foreach (var watcher in connection)
            {
                Remove(watcher);
                leaveBehind(watcher, Position);
            }
        }

        static long CostOf(IEnumerable<Watcher> watchers) => watchers.Sum(static watcher => (long)watcher.Matches + DeliveryMatches);
    }

    /// <summary>Finds out where in a large revision each watch has its changes. At its end these watches read them at their own pace.</summary>
    private void Locate(KeyspaceView view, long floor)
    {
        var (revision, endSub) = (Position.Revision, (long)Position.Sub + tuning.StepChanges);
        using var changes = view.ChangesFrom(Position, floor);

        // The kind of a change costs a lookup, which only filtered watches need. Without them, all changes count as puts.
        var isFiltered = members.Any(static watcher => watcher.Interest is { NoPuts: true } or { NoDeletes: true });
        var (puts, deletes) = (new ChangedKeys(), new ChangedKeys());
        while (HasMore())
        {
            var scanned = 0;
            for (var bytes = 0; bytes <= tuning.RevisionBytesMax && HasMore(); changes.Next(), scanned++)
            {
                (isFiltered && changes.ReadVersion().IsTombstone ? deletes : puts).Add(changes.Key, changes.Position);
                bytes += changes.Key.Length;
            }

            foreach (var watcher in members.Where(watcher => revision > watcher.Before))
            {
                if (!watcher.Interest.NoPuts)
                    puts.Locate(watcher);
                if (!watcher.Interest.NoDeletes)
                    deletes.Locate(watcher);
            }

            Charge(scanned);
            puts.Clear();
            deletes.Clear();
        }

        Position = changes.Revision.Value == revision ? changes.Position : new ChangePosition(revision + 1);
        if (Position.Sub == 0)
            HandOverLocated();

        bool HasMore() => changes.Revision.Value == revision && changes.Position.Sub < endSub;
    }

    private void HandOverLocated()
    {
        foreach (var watcher in members.Where(static watcher => watcher.Located is not null).ToArray())
        {
            CoveragePoints.WatchReadsLargeRevision.Hit();
            var located = watcher.Located;
            watcher.Located = null;
            Remove(watcher);
            watcher.Suspend(Position.Revision, located);
        }
    }

    /// <summary>What one step has done so far.</summary>
    private sealed class Work
    {
        public EventChain Plain { get; } = new();

        public EventChain WithPrevious { get; } = new();

        public int Changes { get; set; }

        public long Bytes { get; set; }

        public long Matches { get; set; }
    }
}
