using System.Text.RegularExpressions;

namespace Lutra.Node.Model.Options;

/// <summary>A number of bytes as people write it: 1048576, 1024K, 1MB, 1MiB. Units are powers of 1024.</summary>
internal static partial class ByteSize
{
    private const string Units = "KMGT";

    public static bool TryParse(string text, out long bytes)
    {
        bytes = 0;
        var parts = Pattern().Match(text);
        if (!parts.Success || !SettingNumber.TryParse(parts.Groups["number"].Value, out var number))
            return false;
        var unit = parts.Groups["unit"].Value.ToUpperInvariant();
        var factor = unit.Length == 0 ? 1 : 1L << (10 * (Units.IndexOf(unit, StringComparison.Ordinal) + 1));
        if (number > long.MaxValue / factor)
            return false;
        bytes = number * factor;
        return true;
    }

    [GeneratedRegex(@"^(?<number>[0-9][0-9.e+]*)((?<unit>[KMGT])(i?B|i)?)?\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Pattern();
}
