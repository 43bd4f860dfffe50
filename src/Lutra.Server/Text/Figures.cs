using System.Globalization;

namespace Lutra.Server.Text;

/// <summary>Numbers as people read them.</summary>
internal static class Figures
{
    private static readonly string[] units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    public static string Size(long bytes)
    {
        var (value, unit) = ((double)bytes, 0);
        for (; value >= 1024 && unit < units.Length - 1; unit++)
            value /= 1024;
        return $"{Short(value)} {units[unit]}";
    }

    public static string Count(double number) => number.ToString("#,0", CultureInfo.InvariantCulture);

    /// <summary>The number with its noun, such as "1 key" or "2 keys".</summary>
    public static string Count(long number, string noun) => $"{Count(number)} {noun}{(number == 1 ? "" : "s")}";

    public static string Rate(double perSecond) => perSecond >= 10 ? Count(perSecond) : perSecond.ToString("0.#", CultureInfo.InvariantCulture);

    public static string Millis(double millis) => millis >= 1000 ? $"{Short(millis / 1000)} s" : $"{Short(millis)} ms";

    public static string Duration(TimeSpan time) =>
        time.TotalMinutes < 1 ? $"{time.Seconds} s"
        : time.TotalHours < 1 ? $"{time.Minutes} min"
        : time.TotalDays < 1 ? $"{time.Hours} h {time.Minutes} min"
        : $"{Math.Floor(time.TotalDays)} d {time.Hours} h";

    public static string Date(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    public static string Minute(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    public static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    private static string Short(double value) => value.ToString(value >= 100 ? "#,0" : value >= 10 ? "0.#" : "0.##", CultureInfo.InvariantCulture);
}
