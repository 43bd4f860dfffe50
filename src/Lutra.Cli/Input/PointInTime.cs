using System.Globalization;
using System.Text.RegularExpressions;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>Parses the times that people type: RFC 3339, a day, a clock time or both, "now", or a duration and "ago".</summary>
internal static partial class PointInTime
{
    /// <summary>For the descriptions of options.</summary>
    public const string Examples = "'10m ago', yesterday, 14:02, '2026-03-14 14:02' (local time) or 2026-03-14T13:02:00Z";

    private const double AgoSecondsMax = 36_500d * 86_400;
    private const string Day = "(?:(?<year>[0-9]{4})-(?<month>[0-9]{2})-(?<day>[0-9]{2})|today|(?<yesterday>yesterday))";
    private const string Minutes = ":(?<minute>[0-9]{2})(?::(?<second>[0-9]{2})(?:[.,](?<fraction>[0-9]+))?)?";
    private const string Clock = $@"(?<hour>[0-9][0-9]?)(?:{Minutes}|(?:{Minutes})?\s?(?<half>[ap])m)";

    // A date alone takes no offset, because 2026-03-14-14:02 is more likely meant as a clock time.
    private const string Zone = "(?<zone> ?(?:Z|UTC|(?<sign>[+-])(?<hours>[0-9]{2}):?(?<minutes>[0-5][0-9])))";

    /// <param name="clock">The current time and the local time zone.</param>
    /// <exception cref="FormatException">The text is not a time, or could mean more than one.</exception>
    public static DateTimeOffset Parse(string text, TimeProvider clock)
    {
        var trimmed = text.Trim();
        if (IsNow(text))
            return clock.GetUtcNow();
        if (Relative().Match(trimmed) is { Success: true } relative)
            return clock.GetUtcNow() - Duration(relative, text);
        if (Absolute().Match(trimmed) is not { Success: true } absolute)
            throw Refused(text, $"is not a time. Use a form such as {Examples}");
        try
        {
            TimeSpan? offset = absolute.Groups["zone"].Success ? Offset(absolute) : null;
            var now = offset is null ? clock.GetLocalNow() : clock.GetUtcNow().ToOffset(offset.Value);
            var local = DateOf(absolute, now.Date) + ClockOf(absolute);
            return new DateTimeOffset(local, offset ?? LocalOffset(local, clock.LocalTimeZone, text));
        }
        catch (ArgumentOutOfRangeException)
        {
            throw Refused(text, "has a date, time or UTC offset that does not exist");
        }
    }

    public static bool IsNow(string text) => text.Trim().Equals("now", StringComparison.OrdinalIgnoreCase);

    /// <summary>RFC 3339 with milliseconds, which <see cref="Parse"/> reads back.</summary>
    public static string Format(DateTimeOffset time) =>
        time.ToString(time.Offset == TimeSpan.Zero ? "yyyy-MM-dd'T'HH:mm:ss.fff'Z'" : "yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture);

    /// <summary>Whether .NET silently takes this value of TZ for UTC, as it does POSIX rules such as CET-1.</summary>
    internal static bool IsUnknown(string zone) => zone.TrimStart(':') is var name and not ("" or "UTC" or "UTC0" or "GMT0")
        && !Path.IsPathRooted(name) && !TimeZoneInfo.TryFindSystemTimeZoneById(name, out _);

    private static TimeSpan Duration(Match match, string text)
    {
        var seconds = match.Groups["count"].Captures
            .Zip(match.Groups["unit"].Captures, (count, unit) => double.Parse(count.Value, CultureInfo.InvariantCulture) * SecondsOf(unit.Value, text))
            .Sum();
        return seconds <= AgoSecondsMax ? TimeSpan.FromSeconds(seconds) : throw Refused(text, "is more than 100 years ago");
    }

    private static double SecondsOf(string unit, string text) => unit switch
    {
        "ms" => 0.001,
        "s" or "sec" or "secs" or "second" or "seconds" => 1,
        "m" or "min" or "mins" or "minute" or "minutes" => 60,
        "h" or "hour" or "hours" => 3_600,
        "d" or "day" or "days" => 86_400,
        "w" or "week" or "weeks" => 7 * 86_400,
        _ => throw Refused(text, $"has the unknown unit '{unit}'. Use ms, s, m (minutes), h, d or w"),
    };

    private static DateTime DateOf(Match match, DateTime today) => match.Groups["year"].Success
        ? new DateTime(Number(match, "year"), Number(match, "month"), Number(match, "day"))
        : today.AddDays(match.Groups["yesterday"].Success ? -1 : 0);

    private static TimeSpan ClockOf(Match match)
    {
        var hour = Number(match, "hour");
        if (match.Groups["half"] is { Success: true } half)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(hour, 12);
            hour = (hour % 12) + (half.Value is "p" or "P" ? 12 : 0);
        }

        var ticks = long.Parse(match.Groups["fraction"].Value.PadRight(7, '0')[..7], CultureInfo.InvariantCulture);
        return new TimeOnly(hour, Number(match, "minute"), Number(match, "second")).ToTimeSpan() + TimeSpan.FromTicks(ticks);
    }

    private static TimeSpan Offset(Match match) => new TimeSpan(Number(match, "hours"), Number(match, "minutes"), 0) * (match.Groups["sign"].Value == "-" ? -1 : 1);

    private static TimeSpan LocalOffset(DateTime local, TimeZoneInfo zone, string text)
    {
        if (zone == TimeZoneInfo.Local && Environment.GetEnvironmentVariable("TZ") is { } named && IsUnknown(named))
            throw Refused(text, $"is a local time, but TZ is '{ResultWriter.Text(named)}', which is not the name of an installed time zone. Add a UTC offset");
        if (zone.IsInvalidTime(local))
            throw Refused(text, $"does not exist in the time zone {zone.Id}, because the clocks were set forward. Add a UTC offset");
        if (!zone.IsAmbiguousTime(local))
            return zone.GetUtcOffset(local);
        var both = zone.GetAmbiguousTimeOffsets(local).Select(offset => new DateTimeOffset(local, offset)).Order().Select(Format);
        throw Refused(text, $"is ambiguous in the time zone {zone.Id}, because the clocks were set back. Use {string.Join(" or ", both)}");
    }

    private static int Number(Match match, string group) => match.Groups[group] is { Success: true } found ? int.Parse(found.Value, CultureInfo.InvariantCulture) : 0;

    private static FormatException Refused(string text, string reason) => new($"'{ResultWriter.Text(text)}' {reason}.");

    [GeneratedRegex(@"^(?:(?<count>[0-9]{1,12}(?:\.[0-9]{1,9})?) ?(?<unit>[a-zA-Z]+) ?)+ ago\z")]
    private static partial Regex Relative();

    [GeneratedRegex($@"^(?:{Day}|(?:{Day}[T ])?{Clock}{Zone}?)\z", RegexOptions.IgnoreCase)]
    public static partial Regex Absolute();
}
