using System.Globalization;

namespace Lutra.Node.Backup.Format;

/// <summary>A moment in the life of a cluster.</summary>
/// <param name="Index">The last log entry up to this moment.</param>
/// <param name="TimeMillis">By the leader's clock, in Unix milliseconds.</param>
internal readonly record struct BackupPoint(long Index, long Revision, long TimeMillis)
{
    // The end of the year 9999.
    private const long TimeMillisMax = 253_402_300_799_999;

    public long TimeMillis { get; init; } = Math.Clamp(TimeMillis, 0, TimeMillisMax);

    /// <summary>
    /// The log index at which a follower last discarded its copy, so that its revisions began anew; 0 if it never has. Only the names of
    /// log objects record it.
    /// </summary>
    public long ClearedAt { get; init; }

    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(TimeMillis);

    /// <summary>RFC 3339 in UTC, as <c>--time</c> accepts it.</summary>
    public static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public override string ToString() => $"revision {Revision} at {Format(Time)}";
}
