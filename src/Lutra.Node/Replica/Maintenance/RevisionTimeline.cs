using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>Samples of the store's revision over one retention period. Times are milliseconds on the monotonic clock.</summary>
internal sealed class RevisionTimeline(TimeSpan period)
{
    private const int SamplesPerPeriod = 1000;

    private readonly long periodMillis = (long)period.TotalMilliseconds;

    // Oldest first. Only the first may be older than the period.
    private readonly List<(long AtMillis, long Revision)> samples = [];

    private long SpacingMillis => (periodMillis / SamplesPerPeriod) + 1;

    /// <summary>Records the current revision, and returns that of one period ago; 0 if it is unknown.</summary>
    public long Advance(long nowMillis, long revision)
    {
        if (samples.Count == 0 || nowMillis - samples[^1].AtMillis >= SpacingMillis)
            samples.Add((nowMillis, revision));
        while (samples.Count > 1 && IsExpired(1, nowMillis))
            samples.RemoveAt(0);
        return IsExpired(0, nowMillis) ? samples[0].Revision : 0;
    }

    public void Clear() => samples.Clear();

    public RevisionAge[] AgesAt(long nowMillis) => [.. samples.Select(sample => new RevisionAge(sample.Revision, nowMillis - sample.AtMillis))];

    /// <summary>Extends the timeline into the past with the samples of another process, oldest first.</summary>
    public void Prepend(long nowMillis, IReadOnlyList<RevisionAge> ages)
    {
        // The first sample of a new member would displace the newest of the others. If members are replaced more often than samples are
        // taken, none would ever grow old.
        if (samples is [var only] && ages is [var oldest, ..] && oldest.AgeMillis > nowMillis - only.AtMillis)
            samples.Clear();

        // For the same reason, of two samples that are too close the older one is kept.
        List<(long AtMillis, long Revision)> older = [];
        foreach (var (revision, ageMillis) in ages)
        {
            var atMillis = nowMillis - Math.Min(ageMillis, periodMillis + SpacingMillis);
            if (samples.Count > 0 && (IsExpired(0, nowMillis) || samples[0].AtMillis - atMillis < SpacingMillis))
                break;
            if (ageMillis >= periodMillis)
                older.Clear();
            if (older.Count == 0 || atMillis - older[^1].AtMillis >= SpacingMillis)
                older.Add((atMillis, revision));
        }

        samples.InsertRange(0, older);
    }

    private bool IsExpired(int index, long nowMillis) => nowMillis - samples[index].AtMillis >= periodMillis;
}
