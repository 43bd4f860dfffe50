using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Backup.Reading;

/// <summary>
/// Checks a timeline: reads every object, replays the log between the two newest base copies and compares the result with the hash that the
/// cluster recorded, restores the newest point as <c>lutra backup restore</c> does, and compares the intervals with the retention.
/// </summary>
internal sealed class Verification
{
    private const int ProblemsMax = 100;

    private readonly Survey survey;
    private readonly ReplayContext context;
    private readonly List<(long Index, BackupFinding Finding)> problems = [];
    private long objects;
    private long readBytes;

    private Verification(Survey survey, ReplayContext context) => (this.survey, this.context) = (survey, context);

    private Timeline Timeline => survey.Timeline;

    /// <param name="retention">Takes the place of the one that the timeline records.</param>
    /// <exception cref="BackupUnreadableException">The destination failed, so nothing is known about the backup.</exception>
    /// <exception cref="IOException">The disk with the temporary files failed.</exception>
    public static VerificationResult Run(Survey survey, ReplayContext context, Random random, TimeSpan? retention = null)
    {
        var verification = new Verification(survey, context with { Warn = _ => { } });
        verification.ReadAll();
        verification.ReplayToNewestBase();
        var (restored, failure) = verification.RestoreNewest(random);
        // A running cluster may have deleted expired objects meanwhile, and from a full destination before it could withdraw its promise.
        var promised = verification.OldestPromised(retention);
        var oldest = survey.Timeline.Bases().FirstOrDefault().Point.Index;
        var found = survey.Damage.Select(damage => damage.Finding)
            .Concat(verification.problems.Where(problem => problem.Index >= oldest).Select(problem => problem.Finding));
        var shortfall = survey.Intervals is [{ Start: var start }, ..] && start.Time > promised
            ? $"The retention promises every point since {BackupPoint.Format(promised.Value)}, but the oldest that can be restored is "
                + $"{start}. Older objects of {survey.Timeline.Archive.Location}/{survey.Timeline.Name.Directory} are missing."
            : null;
        if (failure is not null)
        {
            found = found.ExceptBy(failure.Findings.Select(cause => cause.Id), finding => finding.Id)
                .Append(verification.AboutNewestBase(BackupFinding.Unrestorable, failure));
        }

        return new VerificationResult(verification.objects, restored, [.. found.DistinctBy(finding => finding.Id)])
        {
            Shortfall = shortfall,
            Gaps = [.. survey.Intervals.Zip(survey.Intervals.Skip(1), (before, after) => new BackupGap(before.End.Time, after.Start.Time))
                .Where(gap => !(gap.To <= promised))],
        };
    }

    /// <summary>Null if the retention is unknown.</summary>
    private DateTimeOffset? OldestPromised(TimeSpan? retention)
    {
        var promise = Timeline.FindPromise();
        if (promise is { } recorded)
            Check(long.MaxValue, 0, () => Timeline.Check(recorded));

        // Without a record, only the start marker shows that the timeline is younger than the retention.
        var since = promise?.SinceMillis ?? (survey.FirstLog?.IsStart == true ? survey.Start?.TimeMillis : null) ?? 0;
        return (retention ?? promise?.Retention, survey.End) is ({ } period, { } end)
            ? new RetentionPromise(period, since).OldestAt(Math.Max(end.TimeMillis, survey.LatestMillis))
            : null;
    }

    private void ReadAll()
    {
        foreach (var copy in survey.Bases)
        {
            Check(copy.Point.Index, 0, () => Timeline.Read(copy));
            foreach (var (part, content) in Timeline.ReadParts(copy))
                Check(copy.Point.Index, part.SizeBytes, () => content());
        }

        var (first, last) = (survey.Start?.Index ?? 0, survey.End?.Index ?? 0);
        (long Index, UInt128 Hash)? link = null;
        var surveyed = Timeline.Log().Where(log => log.End.Index >= first).TakeWhile(log => log.First <= last + 1);
        foreach (var (log, content) in Timeline.Read(surveyed))
        {
            Check(log.End.Index, log.SizeBytes, () =>
            {
                var (read, before) = (content(), link);
                link = (log.End.Index, read.Link);
                if (!log.IsStart && before?.Index == log.First - 1 && before.Value.Hash != read.Previous)
                    throw Timeline.NotContiguous(log);
            });
        }
    }

    private void Check(long index, long sizeBytes, Action read)
    {
        (objects, readBytes) = (objects + 1, readBytes + sizeBytes);
        Try(index, read);
        context.Progress(0.3 * Math.Min(1, readBytes / (survey.SizeBytes + 1.0)));
    }

    private void ReplayToNewestBase()
    {
        // After damage, this would only repeat it.
        if (problems.Count > 0 || survey.Intervals is not [.., { Bases: [.., var previous, var newest] }])
            return;
        Try(previous.Point.Index, () =>
        {
            using var replay = Replay.Run(new RestorePlan(survey, [previous], newest.Point), context.Between(0.3, 0.6));
            replay.RequireHashOf(newest);
        });
    }

    private (BackupPoint? Restored, BackupException? Failure) RestoreNewest(Random random)
    {
        try
        {
            using var replay = Replay.Run(RestorePlanner.PlanNewest(survey), context.Between(0.6, 0.85), (imported, copy) => imported.RequireHashOf(copy));

            // A follower in the middle of a copy has no state to restore, which is no fault of its backup.
            if (replay.Keyspace.Following is { HasCopy: false })
                return (replay.Point, null);
            BackupRestore.MakeNode(replay, Timeline.Name, context.EmptyDirectory("node"), new RestoreOptions(), random, context.Between(0.85, 1).Progress);
            return (replay.Point, null);
        }
        catch (BackupException failure)
        {
            return (null, failure);
        }
    }

    private void Try(long index, Action check)
    {
        try
        {
            check();
        }
        catch (BackupException damage)
        {
            if (problems.Count < ProblemsMax)
                problems.Add((index, damage.Findings is [var finding] ? finding : AboutNewestBase(BackupFinding.Mismatch, damage)));
        }
    }

    private BackupFinding AboutNewestBase(string code, BackupException failure) =>
        new(code, Timeline.LocationOf(survey.Bases.Select(copy => copy.Name).LastOrDefault(BaseCopy.Directory)), failure.Message);
}

/// <param name="Objects">How many were read.</param>
/// <param name="Restored">The newest point; null if it cannot be restored.</param>
internal sealed record VerificationResult(long Objects, BackupPoint? Restored, IReadOnlyList<BackupFinding> Damage)
{
    /// <summary>The messages about the shortfall and the damage; empty if the timeline is intact.</summary>
    public IReadOnlyList<string> Problems => [.. Damage.Select(finding => finding.Message).Prepend(Shortfall).OfType<string>()];

    /// <summary>The problem that the oldest promised points are missing, or null.</summary>
    public string? Shortfall { get; init; }

    /// <summary>The periods within the retention that cannot be restored. An outage leaves one without any damage.</summary>
    public IReadOnlyList<BackupGap> Gaps { get; init; } = [];
}
