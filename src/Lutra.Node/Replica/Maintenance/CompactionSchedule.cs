namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Decides when the leader compacts and up to which revision, by etcd's rules. With a period: as soon as a revision is that old, and then
/// every period, but at least every hour. With a revision count: every five minutes. It has no clock of its own.
/// </summary>
internal sealed class CompactionSchedule(TimeSpan? retention, long revisions)
{
    private const int ChecksPerInterval = 10;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan BetweenRevisions = TimeSpan.FromMinutes(5);

    private TimeSpan next;

    /// <summary>How often to call <see cref="NextCompaction"/>.</summary>
    public TimeSpan CheckInterval => retention is null ? BetweenRevisions : Min(Interval / ChecksPerInterval, Minute);

    private TimeSpan Interval => Min(retention ?? BetweenRevisions, Hour);

    /// <param name="now">The time since the start on the monotonic clock, so that setting the date changes nothing.</param>
    /// <param name="revision">The store's current revision.</param>
    /// <param name="expiredRevision">The revision of one period ago; 0 if it is unknown.</param>
    /// <returns>The revision to compact up to; 0 if it is not time yet.</returns>
    public long NextCompaction(TimeSpan now, long revision, long expiredRevision)
    {
        if (retention is null)
            return Math.Max(revision - revisions, 0);
        if (now < next || expiredRevision == 0)
            return 0;
        next = now + Interval;
        return expiredRevision;
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;
}
