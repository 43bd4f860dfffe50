using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Writing;

namespace Lutra.Node.Backup.Tools;

/// <summary>Applies a retention to a timeline without its cluster, which may be running.</summary>
internal static class Pruning
{
    /// <param name="retention">Null: the one that the timeline records.</param>
    /// <param name="deletes">False: only finds out what has expired.</param>
    /// <exception cref="BackupException">The retention is unknown, or the oldest copy that would be kept is damaged.</exception>
    public static PruneResult Run(Survey survey, TimeSpan? retention, bool deletes)
    {
        var timeline = survey.Timeline;
        var period = retention ?? timeline.FindPromise()?.Retention
            ?? throw new BackupException(
                $"The timeline {timeline.Name} does not record its retention. Give one, as in 'lutra backup prune DEST --retention 7d'.");
        var expiry = new Expiry(survey, period, idleWriter: null);
        var (objects, bytes) = expiry.Objects().Aggregate((0L, 0L), (sum, found) => (sum.Item1 + 1, sum.Item2 + found.SizeBytes));
        if (deletes)
        {
            if (expiry.DropsPoints)
                RequireIntact(timeline, expiry.Oldest!.Value);
            expiry.Apply(_ => { });
        }

        return new PruneResult(timeline.Name, expiry, objects, bytes);
    }

    private static void RequireIntact(Timeline timeline, BaseCopy oldest)
    {
        try
        {
            timeline.Check(oldest);
        }
        catch (BackupDamageException damage)
        {
            throw damage.WithAdvice("It would replace older base copies, so nothing was deleted.");
        }
    }
}

/// <param name="Objects">How many have expired.</param>
internal sealed record PruneResult(TimelineName Timeline, Expiry Expiry, long Objects, long SizeBytes);
