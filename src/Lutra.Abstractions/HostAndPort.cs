using System.Globalization;

namespace Lutra.Abstractions;

/// <summary>
/// An address such as "host:port", ":port" (localhost) or "[::1]:port". All such addresses are split here; callers decide which hosts and
/// ports they accept.
/// </summary>
/// <param name="Host">Without brackets, as the operating system expects it.</param>
internal readonly record struct HostAndPort(string Host, int Port)
{
    /// <summary>Returns both parts as they are written. The port is null if no colon follows the host.</summary>
    public static (string Host, string? Port) Split(string address)
    {
        var colon = address.LastIndexOf(':');
        return colon > address.LastIndexOf(']') ? (address[..colon], address[(colon + 1)..]) : (address, null);
    }

    /// <summary>Accepts the digits of a number from 0 to 65535.</summary>
    public static bool TryParsePort(string? text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port <= ushort.MaxValue;

    /// <summary>Returns null if the address has no valid port. The host is not checked.</summary>
    public static HostAndPort? TryParse(string address)
    {
        var (host, portText) = Split(address);
        return TryParsePort(portText, out var port) ? new HostAndPort(host.Length == 0 ? "localhost" : host.Trim('[', ']'), port) : null;
    }

    /// <exception cref="FormatException">The address has no valid port.</exception>
    public static HostAndPort Parse(string address) =>
        TryParse(address) ?? throw new FormatException($"'{address}' is not a valid address: host:port is expected.");

    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
