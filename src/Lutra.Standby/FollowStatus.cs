using System.Diagnostics;
using Lutra.Node.Model.Reports;
using Lutra.Standby.Takeover;

namespace Lutra.Standby;

/// <summary>What this process knows about following beside the replicated state, for its reports. Thread-safe.</summary>
/// <param name="failureClock">Measures how long failures last; null: the system's.</param>
internal sealed class FollowStatus(TimeProvider? failureClock = null)
{
    // While the store is further behind, the lag is overestimated.
    private const int ProbesMax = 4096;

    // The members are tried in turn, so their messages alternate.
    private const int LoggedMax = 16;

    // An election on either side is not reported.
    private static readonly TimeSpan FailureReportedAfter = TimeSpan.FromSeconds(5);

    // A failure that does not recur is forgotten, because a copy may run for long before anything else confirms success.
    private static readonly TimeSpan FailureKept = TimeSpan.FromMinutes(2);

    private readonly TimeProvider clock = failureClock ?? TimeProvider.System;
    private readonly Lock gate = new();
    private readonly Queue<(long AskedAt, long Revision)> probes = new();
    private readonly DateTimeOffset started = DateTimeOffset.UtcNow;
    private long? caughtUpAt;
    private long? sourceRevision;
    private Failure? ofProbe;
    private Failure? ofSession;
    private (string Step, double Done)? copy;
    private string[] obstacles = [];
    private FormerSourceView? formerSource;
    private bool? isReplaced;

    /// <summary>The newest revision that a probe has seen; 0 before the first.</summary>
    public long SourceRevision => Locked(() => sourceRevision ?? 0);

    /// <summary>The store has everything that the source had at this time; null until that is known.</summary>
    public DateTimeOffset? CurrentAt => DateTimeOffset.UtcNow - Locked(() => Lag);

    /// <summary>When the last comparison was due, if it was skipped.</summary>
    public DateTimeOffset? ComparisonSkippedAt { get => Locked(() => field); set => Locked(() => field = value); }

    /// <inheritdoc cref="FollowReport.MembersAnswer"/>
    public bool? MembersAnswer { get => Locked(() => field); set => Locked(() => field = value); }

    private TimeSpan? Lag => caughtUpAt is { } at ? Stopwatch.GetElapsedTime(at) : null;

    /// <summary>Sets the lag unless it is known.</summary>
    public void AssumeCurrentAt(DateTimeOffset time) => Locked(() => caughtUpAt ??=
        Stopwatch.GetTimestamp() - (long)(Math.Clamp((DateTimeOffset.UtcNow - time).TotalSeconds, 0, int.MaxValue) * Stopwatch.Frequency));

    /// <param name="askedAt">The <see cref="Stopwatch"/> timestamp before the probe.</param>
    /// <param name="storeRevision">Null if the store does not have the history of the source that answered.</param>
    public void Probed(long askedAt, long revision, long? storeRevision)
    {
        lock (gate)
        {
            // The store would never reach the revisions that a restored source had before.
            if (revision < sourceRevision)
                probes.Clear();
            (sourceRevision, ofProbe) = (revision, null);
            if (storeRevision is not { } reached)
            {
                probes.Clear();
                return;
            }

            if (probes.Count < ProbesMax)
                probes.Enqueue((askedAt, revision));
            Reach(reached);
        }
    }

    /// <returns>Whether this is news for the log.</returns>
    public bool ProbeFailed(string message) => Locked(() =>
    {
        isReplaced = null;
        return Fail(ref ofProbe, message);
    });

    /// <inheritdoc cref="ProbeFailed"/>
    public bool SessionFailed(string message) => Locked(() => Fail(ref ofSession, message));

    /// <summary>A failure cannot recur during the pause before the next attempt, so that does not count toward forgetting it.</summary>
    public void KeepSessionFailure(TimeSpan pause) =>
        Locked(() => ofSession = ofSession is null ? null : ofSession with { Kept = FailureKept + pause });

    public void ClearSessionFailure() => Locked(() => ofSession = null);

    /// <param name="step">Null: no copy runs.</param>
    public void ShowCopy(string? step, double done = 0) => Locked(() => copy = step is null ? null : (step, done));

    public void ShowObstacles(string[] found) => Locked(() => obstacles = found);

    /// <summary>Whether the cluster that answered a probe is another one than the store was copied from.</summary>
    public void ShowReplaced(bool isOther) => Locked(() => isReplaced = isOther);

    public void ShowFormerSource(FormerSourceView seen) =>
        Locked(() => (sourceRevision, isReplaced, formerSource) = (seen.Revision, seen.IsReplaced, seen));

    public void AddTo(FollowReport report)
    {
        lock (gate)
        {
            (report.SourceRevision, report.SourceReplaced) = (sourceRevision, isReplaced);
            if (report.Phase == FollowPhases.TakenOver)
            {
                (report.SourceAnswers, report.SourceFrozen) =
                    (formerSource?.Answers, formerSource is { Answers: true } up ? up.IsFrozen : null);
                report.Failure = formerSource?.Refusal;
                report.Obstacles = formerSource is { HasForeignAlarm: true } ? [TakeoverPlan.ForeignAlarm] : [];
                return;
            }

            Reach(report.Revision);
            if (report.Phase == FollowPhases.Following || (report.Revision > 1 && report.Phase != FollowPhases.Refused))
            {
                AssumeCurrentAt(report.Applied < started ? report.Applied.Value : started);
                report.Lag = Lag;
            }

            (report.ComparisonSkipped, report.MembersAnswer) = (ComparisonSkippedAt is not null, MembersAnswer);
            report.Failure = Reported(ofProbe) ?? Reported(ofSession);
            (report.CopyStep, report.CopyPercent) = (copy?.Step, (int?)(copy?.Done * 100));
            report.Obstacles = obstacles;
        }
    }

    private bool Fail(ref Failure? failure, string message)
    {
        var (now, logged) = (clock.GetTimestamp(), failure?.Logged ?? []);
        var isNews = !logged.Contains(message);
        if (isNews)
            logged = [.. logged.TakeLast(LoggedMax), message];
        var continues = failure is not null && clock.GetElapsedTime(failure.LastAt) < failure.Kept;
        failure = new Failure(message, continues ? failure!.FirstAt : now, now, FailureKept, logged);
        return isNews;
    }

    private string? Reported(Failure? failure) =>
        failure is not null && clock.GetElapsedTime(failure.FirstAt, failure.LastAt) >= FailureReportedAfter
            && clock.GetElapsedTime(failure.LastAt) < failure.Kept
            ? failure.Message
            : null;

    private void Reach(long storeRevision)
    {
        while (probes.TryPeek(out var probe) && probe.Revision <= storeRevision)
            caughtUpAt = probes.Dequeue().AskedAt;
    }

    private T Locked<T>(Func<T> action)
    {
        lock (gate)
            return action();
    }

    private sealed record Failure(string Message, long FirstAt, long LastAt, TimeSpan Kept, string[] Logged);
}
