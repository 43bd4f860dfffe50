using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Chooses the log objects to merge by their names. A merge keeps what a <see cref="Survey"/> learns from names: where the log begins anew,
/// where its time goes back, and how long the cluster has run since each base copy.
/// </summary>
/// <param name="periodMillis">A group is complete once it spans this much time.</param>
/// <param name="largeBytes">Objects of this stored size are not worth rewriting.</param>
internal sealed class MergePlanner(Timeline timeline, long periodMillis, long largeBytes)
{
    private BackupPoint? settled;

    public TimelineName Name => timeline.Name;

    /// <summary>Later groups begin after this point.</summary>
    public void Pass(BackupPoint end) => settled = end;

    /// <summary>The oldest complete group. Some object follows it, so the head, which writers look for, is never merged.</summary>
    /// <returns>At least two objects without a hole, in the order of their names; null if there is no such group.</returns>
    public IReadOnlyList<LogObject>? Next(IReadOnlyList<BaseCopy> bases)
    {
        List<LogObject> group = [];
        var (previous, startMillis, isComplete) = (settled, 0L, false);
        foreach (var (next, objects) in Distinct(timeline.LogFrom(settled?.Index + 1 ?? 0)))
        {
            var staysAlone = next.IsStart || next.SizeBytes >= largeBytes || next.End.TimeMillis < previous?.TimeMillis
                || bases.Any(copy => next.First <= copy.Point.Index && copy.Point.Index <= next.End.Index);
            if (group is [var first, ..] && (isComplete || staysAlone || !Fits(first, next)))
            {
                // A marker at the end is the only sign that the log had reached its time.
                var end = previous!.Value.Index;
                if (group.FindAll(each => each.First <= end) is { Count: > 1 } complete)
                    return complete;
                settled = previous;
                group.Clear();
            }

            if (group.Count == 0)
                startMillis = (previous ?? next.End).TimeMillis;
            group.AddRange(objects);
            isComplete = staysAlone || (next.Count > 0 && next.End.TimeMillis - startMillis >= periodMillis);
            previous = next.End;
        }

        return null;

        bool Fits(LogObject first, LogObject next) => next.First <= previous!.Value.Index + 1
            && next.End.Index - first.First < LogObject.CountMax
            && next.End.TimeMillis - startMillis <= Survey.MarkerIntervalMax.TotalMilliseconds;
    }

    /// <summary>
    /// Each object that no other includes, with itself and those that it includes. An interrupted merge and a deposed leader leave such.
    /// </summary>
    private static IEnumerable<(LogObject Largest, List<LogObject> Objects)> Distinct(IEnumerable<LogObject> log)
    {
        List<LogObject> objects = [];
        LogObject largest = default;
        foreach (var next in log)
        {
            if (objects.Count > 0 && !largest.Includes(next) && !(largest.Count > 0 && next.Includes(largest)))
            {
                yield return (largest, objects);
                objects = [];
            }

            if (objects.Count == 0 || next.Includes(largest))
                largest = next;
            objects.Add(next);
        }

        if (objects.Count > 0)
            yield return (largest, objects);
    }
}
