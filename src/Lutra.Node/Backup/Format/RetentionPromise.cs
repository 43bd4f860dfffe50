using System.Globalization;
using System.Text.RegularExpressions;

namespace Lutra.Node.Backup.Format;

/// <summary>
/// What the name of an empty object says about the points that a timeline should have. Without it, the loss of the oldest base copy and its
/// log would look like their expiry.
/// </summary>
/// <param name="SinceMillis">No earlier point is promised: the timeline began then, or was shorter before.</param>
internal readonly partial record struct RetentionPromise(TimeSpan Retention, long SinceMillis)
{
    public const string Directory = "retention/";

    /// <summary>Begins the name of an empty object that announces a shorter retention.</summary>
    public const string NoticePrefix = $"{Directory}next-";

    public string Name => $"{Directory}{SinceMillis:D13}-{(long)Retention.TotalMilliseconds}";

    /// <summary>Null for other files.</summary>
    public static RetentionPromise? Parse(string name)
    {
        if (Pattern().Match(name) is not { Success: true, Groups: var fields })
            return null;
        var parsed = new RetentionPromise(TimeSpan.FromMilliseconds(Number(fields[2])), Number(fields[1]));
        return parsed.Name == name ? parsed : null;

        static long Number(Group field) => long.Parse(field.ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>The oldest time that a timeline that has reached this time should be able to restore.</summary>
    public DateTimeOffset OldestAt(long latestMillis) =>
        new BackupPoint(0, 0, Math.Max(SinceMillis, latestMillis - (long)Retention.TotalMilliseconds)).Time;

    [GeneratedRegex("^retention/([0-9]{13,15})-([0-9]{1,14})$")]
    private static partial Regex Pattern();
}
