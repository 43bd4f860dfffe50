using Lutra.Node.Model.Options;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Watches;

/// <summary>Lets new watches that are far behind begin their scan together. Hub only.</summary>
/// <remarks>
/// etcd's Go client resumes its watches one after another, so each would scan the history alone, before the next one arrives. After one
/// batch has begun, the next therefore waits for an interval. The first watch after a quiet period does not wait, and neither does one
/// that was suspended, which would slow it down at every full queue.
/// </remarks>
/// <param name="wake">Called at the end of an interval.</param>
internal sealed class GatheredWatches(WatchTuning tuning, IScheduler scheduler, Action wake)
{
    // A watch that is less than this part of a step behind costs little alone.
    private const int StepShare = 8;

    private readonly List<Watcher> waiting = [];
    private volatile bool isInInterval;

    public bool AreDue => waiting.Count > 0 && !isInInterval;

    /// <summary>False if the watch should be placed at once.</summary>
    /// <param name="liveRevision">The position of the watches that have caught up.</param>
    public bool TryAdd(Watcher watcher, long liveRevision)
    {
        if (tuning.GatherMillis == 0 || watcher.WasPlaced || liveRevision - (watcher.Before + 1) <= tuning.StepChanges / StepShare)
            return false;
        waiting.Add(watcher);
        return true;
    }

    /// <summary>Moves the waiting watches to <paramref name="batch"/> if they <see cref="AreDue"/>, and begins the next interval.</summary>
    public void TakeDue(List<Watcher> batch)
    {
        if (!AreDue)
            return;
        batch.AddRange(waiting);
        waiting.Clear();
        isInInterval = true;
        scheduler.After(TimeSpan.FromMilliseconds(tuning.GatherMillis), () =>
        {
            isInInterval = false;
            wake();
        });
    }
}
