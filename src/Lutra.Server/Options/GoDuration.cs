using Lutra.Abstractions.Text;

namespace Lutra.Server.Options;

/// <summary>
/// Parses durations as Go does: numbers with units, such as <c>1h30m</c>, <c>5s</c> or <c>100ms</c>, up to a hundred years.
/// </summary>
internal static class GoDuration
{
    public static bool TryParse(string text, out TimeSpan duration)
    {
        duration = TimeSpan.Zero;
        return !text.Contains('d', StringComparison.Ordinal) && DurationText.TryParse(text, out duration);
    }
}
