using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Storage.Files;

namespace Lutra.Node.Watches;

/// <summary>
/// The groups of watches that are behind. A group that reaches the next one merges with it. The rearmost gets every other step, so watches
/// that resume at about the same time soon share one scan; the other steps go round, so no group starves. Hub only.
/// </summary>
/// <remarks>
/// After a failover, thousands of watches resume, each at a revision of its own. With a group for each, every turn would scan a whole step
/// for a single watch. So a watch joins a group that is less than a step behind it, and skips the events before its own start.
/// </remarks>
/// <param name="live">The group that has caught up.</param>
internal sealed class CatchUpScans(KeyspaceStore keyspace, WatchTuning tuning, WatchGroup live, Func<ChangePosition, WatchGroup> newGroup)
{
    private const int WindowStepsMax = 16;

    // The rearmost first.
    private readonly List<WatchGroup> groups = [];
    private int turn;
    private bool wasRearmost;

    // One group reads ahead at a time, and then steps first, so that windows do not evict each other.
    private WatchGroup? reading;

    public bool IsEmpty => groups.Count == 0;

    public bool CanStep => !IsEmpty && reading is not { IsWaiting: true };

    /// <summary>A group is in its last window. The live one must wait for it, or under steady writes they would never meet.</summary>
    public bool IsJoining => reading is not null && reading.WindowEnd >= live.Position.Revision;

    public void Add(Watcher watcher, ChangePosition from)
    {
        var at = groups.FindLastIndex(group => !from.IsBefore(group.Position));
        if (at < 0 || from.Revision - groups[at].Position.Revision >= tuning.StepChanges)
            groups.Insert(++at, newGroup(from));
        groups[at].Add(watcher);
    }

    /// <summary>Suspends all watches.</summary>
    public void Dissolve()
    {
        groups.ForEach(static group => group.Dissolve());
        groups.Clear();
        reading = null;
    }

    public void Step(KeyspaceView view)
    {
        if (reading is { IsWaiting: false } loaded)
        {
            reading = null;
            for (var left = WindowStepsMax; left > 0 && loaded.Position.Revision < loaded.WindowEnd && groups.Contains(loaded); left--)
                Step(view, groups.IndexOf(loaded));
            return;
        }

        for (var steps = 0; steps < 2 && reading is null && !IsEmpty; steps++)
        {
            wasRearmost = !wasRearmost;
            if (!wasRearmost)
                turn = turn > 0 && turn <= groups.Count ? turn - 1 : groups.Count - 1;
            Step(view, wasRearmost ? 0 : turn);
        }
    }

    private void Step(KeyspaceView view, int at)
    {
        var (group, ahead) = (groups[at], at + 1 < groups.Count ? groups[at + 1] : live);
        try
        {
            if (group.Count > 0 && group.Position.IsBefore(ahead.Position))
                group.Step(view, ahead.Position);
            group.AdvanceHistory(keyspace);
        }
        catch (DiskException failure)
        {
            // Like any other read of old data: the readers report it, and the table is repaired.
            group.Dissolve(failure);
        }

        if (group.IsWaiting)
            reading = group;
        if (group.Count > 0 && group.Position.IsBefore(ahead.Position))
            return;
        CoveragePoints.WatchScansMerged.HitIf(group.Count > 0 && ahead != live);
        if (ahead != live && group.Count > ahead.Count)
        {
            group.Absorb(ahead);
            groups.RemoveAt(at + 1);
        }
        else
        {
            ahead.Absorb(group);
            groups.RemoveAt(at);
        }
    }
}
