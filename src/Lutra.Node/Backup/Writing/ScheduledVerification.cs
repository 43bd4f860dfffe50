using System.Globalization;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Verifies the backup on its writer. The time of the last success is kept in the timeline, so it outlasts writers. One thread only.
/// </summary>
/// <param name="verify">Runs a <see cref="Verification"/> in a directory of its own.</param>
internal sealed class ScheduledVerification(BackupContext context, TimeSpan interval, Func<Timeline, VerificationResult> verify)
{
    private const long RetryMillisMin = 30_000;
    private const long RetryMillisMax = 3_600_000;

    private volatile Outcome outcome = new();
    private (TimelineName Timeline, int Takeovers)? loaded;
    private long nextMillis;
    private long retryMillis = RetryMillisMin;

    /// <summary>Thread-safe.</summary>
    public Outcome Last => outcome;

    private long IntervalMillis => (long)interval.TotalMilliseconds;

    /// <param name="unrestorable">Called if the newest point cannot be restored.</param>
    /// <returns>Whether a verification was due.</returns>
    public bool Round(Surveyed known, Action unrestorable)
    {
        var timeline = known.Survey.Timeline;
        if (loaded != (timeline.Name, known.Log.Takeovers))
        {
            Load(timeline);
            loaded = (timeline.Name, known.Log.Takeovers);
        }

        ShareAcknowledgements(outcome.Problems);
        if (context.Clock.NowMillis < nextMillis || !known.Survey.IsEndRestorable)
            return false;
        try
        {
            if (!Verify(known.Survey))
                unrestorable();
            (nextMillis, retryMillis) = (context.Clock.NowMillis + IntervalMillis, RetryMillisMin);
        }
        catch (IOException fault)
        {
            // Nothing is known about the backup, so the earlier result stands.
            outcome = outcome with { Interruption = fault.Message };
            context.Log(new NodeEvent(NodeEventLevel.Warning, $"The backup could not be verified, which will be retried: {fault.Message}"));
            nextMillis = context.Clock.NowMillis + Math.Min(retryMillis, IntervalMillis);
            retryMillis = Math.Min(2 * retryMillis, RetryMillisMax);
        }

        return true;
    }

    private bool Verify(Survey survey)
    {
        var (timeline, result) = (survey.Timeline, verify(survey.Timeline));
        ShareAcknowledgements(result.Damage);
        outcome = outcome with
        {
            // The writer reports missing history as a gap, which can be acknowledged.
            Problems = result.Damage,
            Interruption = null,
            Unrestorable = result.Restored is null ? survey.Bases.Last() : null,
        };
        if (outcome.Problems.FirstOrDefault(problem => !context.Agreement.Acknowledged.Contains(problem.Id)) is { } first)
            context.Log(new NodeEvent(NodeEventLevel.Error, $"The verification of the backup failed: {first.Message}"));
        else if (result.Restored is { } restored)
            Succeeded(timeline, restored);
        return result.Restored is not null;
    }

    /// <summary>0.4.0 stored an acknowledged finding by its message.</summary>
    private void ShareAcknowledgements(IReadOnlyList<BackupFinding> findings)
    {
        foreach (var finding in findings)
            context.Agreement.Alias(finding.Id, finding.Message);
    }

    private void Succeeded(Timeline timeline, BackupPoint restored)
    {
        var now = new BackupPoint(0, 0, context.Clock.WallMillis);
        var name = $"{Timeline.VerifiedDirectory}{now.TimeMillis}";
        timeline.Put(name, []);
        outcome = outcome with { Verified = now.Time };
        context.Log(new NodeEvent(NodeEventLevel.Information, $"Verified the backup in {timeline.Archive.Location}: restored {restored}."));
        if (!context.Role.MayDelete)
            return;
        foreach (var earlier in timeline.List(Timeline.VerifiedDirectory).Where(found => found.Name != name))
            timeline.Delete(earlier.Name);
    }

    private void Load(Timeline timeline)
    {
        var millis = timeline.List(Timeline.VerifiedDirectory)
            .Max(found => long.TryParse(found.Name.AsSpan(Timeline.VerifiedDirectory.Length), CultureInfo.InvariantCulture, out var time) ? time : default(long?));
        var verified = millis is null ? default(DateTimeOffset?) : new BackupPoint(0, 0, millis.Value).Time;
        if (verified == outcome.Verified && loaded?.Timeline == timeline.Name)
            return;
        outcome = new Outcome { Verified = verified };
        var dueMillis = millis is { } last ? Math.Min(IntervalMillis, last + IntervalMillis - context.Clock.WallMillis) : 0;
        nextMillis = context.Clock.NowMillis + dueMillis;
    }

    internal sealed record Outcome
    {
        /// <summary>When a verification last restored the newest point, and found no damage that is not acknowledged.</summary>
        public DateTimeOffset? Verified { get; init; }

        /// <summary>The damage that the last complete verification found.</summary>
        public IReadOnlyList<BackupFinding> Problems { get; init; } = [];

        /// <summary>The newest base copy at that time, if the newest point could not be restored.</summary>
        public BaseCopy? Unrestorable { get; init; }

        /// <summary>Why a later attempt ended without a result, or null.</summary>
        public string? Interruption { get; init; }
    }
}
