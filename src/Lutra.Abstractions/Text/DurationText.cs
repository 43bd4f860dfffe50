using System.Buffers;
using System.Globalization;

namespace Lutra.Abstractions.Text;

/// <summary>Parses numbers with units, such as <c>1h30m</c>, <c>5s</c> or <c>100ms</c>, up to a hundred years.</summary>
internal static class DurationText
{
    public const int DaysMax = 36_500;

    private const NumberStyles Decimal = NumberStyles.AllowDecimalPoint;

    private static readonly Dictionary<string, double> SecondsOfUnits =
        new() { ["ns"] = 1e-9, ["us"] = 1e-6, ["ms"] = 1e-3, ["s"] = 1, ["m"] = 60, ["h"] = 3600, ["d"] = 86_400 };

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789.");

    /// <summary>Rounds up, as for the time to live of a lease.</summary>
    public static long WholeSeconds(TimeSpan duration) => (long)Math.Ceiling(duration.TotalSeconds);

    /// <summary>Also takes a whole number of seconds without a unit. The caller checks its upper bound.</summary>
    public static bool TryParseSeconds(string text, out TimeSpan duration)
    {
        if (!long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var seconds) || seconds < 0)
            return TryParse(text, out duration);
        duration = TimeSpan.FromTicks(Math.Min(seconds, long.MaxValue / TimeSpan.TicksPerSecond) * TimeSpan.TicksPerSecond);
        return true;
    }

    public static bool TryParse(string text, out TimeSpan duration)
    {
        duration = TimeSpan.Zero;

        // Days alone may be written like any number of a setting, with a sign or an exponent.
        if (text is [.. var count, 'd'] && double.TryParse(count, NumberStyles.Float, CultureInfo.InvariantCulture, out var days)
            && days is >= 0 and <= DaysMax)
        {
            duration = TimeSpan.FromDays(days);
            return true;
        }

        var seconds = 0.0;
        var rest = text.AsSpan();
        if (rest.IsEmpty)
            return false;
        while (!rest.IsEmpty)
        {
            var digits = rest.IndexOfAnyExcept(Digits);
            if (digits <= 0 || !double.TryParse(rest[..digits], Decimal, CultureInfo.InvariantCulture, out var number))
                return false;
            rest = rest[digits..];
            var unit = rest.IndexOfAny(Digits) is >= 0 and var next ? rest[..next] : rest;
            if (!SecondsOfUnits.TryGetValue(unit.ToString(), out var each))
                return false;
            seconds += number * each;
            rest = rest[unit.Length..];
        }

        if (seconds > TimeSpan.FromDays(DaysMax).TotalSeconds)
            return false;
        duration = TimeSpan.FromTicks((long)Math.Round(seconds * TimeSpan.TicksPerSecond));
        return true;
    }
}
