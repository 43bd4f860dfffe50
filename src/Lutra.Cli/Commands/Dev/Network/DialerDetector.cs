using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Lutra.Cli.Commands.Dev.Network;

/// <summary>
/// Finds out which node opened a connection. The first address after the HTTP head is the dialer's own (see the hello message in
/// docs/formats.md), and all addresses of this cluster are <c>localhost:port</c>.
/// </summary>
/// <param name="numberOf">Maps a peer port to its node, or to null.</param>
internal sealed partial class DialerDetector(Func<int, int?> numberOf)
{
    /// <summary>Far more than an HTTP head and a hello. Detection gives up after this.</summary>
    private const int HeardMax = 16 * 1024;

    private readonly StringBuilder heard = new();
    private bool isOver;

    /// <summary>Returns the dialing node's number once it is known, and null in all other calls.</summary>
    public int? Read(ReadOnlySpan<byte> bytes)
    {
        if (isOver)
            return null;
        heard.Append(Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, HeardMax - heard.Length)]));
        var found = Address().Match(heard.ToString());
        isOver = found.Success || heard.Length >= HeardMax;
        return found.Success && int.TryParse(found.Groups[1].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? numberOf(port) : null;
    }

    // A character other than a digit must follow, otherwise the port may be incomplete.
    [GeneratedRegex(@"\r\n\r\n.*?localhost:([0-9]{1,5})[^0-9]", RegexOptions.Singleline)]
    private static partial Regex Address();
}
