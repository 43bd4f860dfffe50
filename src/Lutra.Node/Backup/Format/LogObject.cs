using System.Globalization;
using System.Text.RegularExpressions;

namespace Lutra.Node.Backup.Format;

/// <summary>
/// What the name of an object with consecutive log entries says. One without entries is a marker: it shows that the log had reached
/// <see cref="End"/>, so the loss of the object before it is noticed. Names sort by their first entry.
/// </summary>
/// <param name="End">After the last entry. The revision is that of an earlier object if the writer did not know it.</param>
/// <param name="IsStart">A marker at which the log begins, or begins again because the entries before it were no longer available.</param>
internal readonly partial record struct LogObject(BackupPoint End, int Count, bool IsStart = false)
{
    public const string Directory = "log/";

    /// <summary>So the object with a given entry is found without listing all earlier ones.</summary>
    public const int CountMax = 16_384;

    /// <summary>As stored; 0 if unknown.</summary>
    public long SizeBytes { get; init; }

    public long First => End.Index - Count + 1;

    public string Name => $"{PrefixOf(First)}-{Count:D5}-{End.Revision}-{End.TimeMillis:D13}{(IsStart ? "-start" : "")}"
        + (End.ClearedAt > 0 ? $"-since-{End.ClearedAt}" : "");

    /// <summary>The effort to replay it, in bytes of a base copy: requests and entries cost more than their size.</summary>
    public long Cost => SizeBytes + (256L * Count) + (64 * 1024);

    /// <summary>The beginning of the names of objects with this first entry. No directory gets more than 10,000 indexes.</summary>
    public static string PrefixOf(long first) => $"{Directory}{first / 100_000_000:D8}/{first / 10_000 % 10_000:D4}/{first:D16}";

    /// <summary>Null for other files.</summary>
    public static LogObject? Parse(BackupObject found)
    {
        if (Pattern().Match(found.Name) is not { Success: true, Groups: var parts })
            return null;
        var (first, count) = (Number(1), (int)Number(2));
        var end = new BackupPoint(first + count - 1, Number(3), Number(4)) { ClearedAt = parts[6].Success ? Number(6) : 0 };
        var parsed = new LogObject(end, count, parts[5].Success) { SizeBytes = found.SizeBytes };
        return first > 0 && count <= CountMax && parsed.Name == found.Name ? parsed : null;

        long Number(int group) => long.Parse(parts[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Whether this object has all that the other one has, and more. No two objects include each other, so nodes that delete only included
    /// objects never delete the last copy of an entry.
    /// </summary>
    public bool Includes(LogObject other) =>
        !other.IsStart && Count > other.Count && First <= other.First && Math.Max(other.First, other.End.Index) <= End.Index;

    public bool IsBefore(LogObject other) => (End.Index, -Count, End.TimeMillis).CompareTo((other.End.Index, -other.Count, other.End.TimeMillis)) < 0;

    [GeneratedRegex("/([0-9]{16})-([0-9]{5})-([0-9]{1,18})-([0-9]{13,15})(-start)?(?:-since-([0-9]{1,16}))?$")]
    private static partial Regex Pattern();
}
