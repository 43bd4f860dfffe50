using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Lutra.Abstractions;

namespace Lutra.Node.Model;

/// <summary>A normalized host and port: lower case, IPv6 in brackets and shortened, "localhost" if the host is missing.</summary>
internal readonly record struct PeerAddress(string Host, int Port)
{
    private const int HostLengthMax = 253;

    /// <summary>Reads "host:port", "[ipv6]:port" or ":port". Returns null and the reason if <paramref name="text"/> is invalid.</summary>
    public static PeerAddress? TryParse(string text, out string? error)
    {
        error = null;
        var (hostText, portText) = HostAndPort.Split(text);
        if (text.Contains("://", StringComparison.Ordinal))
            error = "expected host:port without a scheme";
        else if (portText is null)
            error = "the port is missing; expected host:port";
        else if (!HostAndPort.TryParsePort(portText, out var port) || port == 0)
            error = $"'{portText}' is not a port number from 1 to 65535";
        else if (Normal(hostText, out error) is { } host)
            return new PeerAddress(host, port);
        return null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    private static string? Normal(string host, out string? error)
    {
        error = null;
        if (host.Length == 0)
            return "localhost";
        if (host is ['[', .. var inner, ']'])
        {
            if (IPAddress.TryParse(inner, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6)
                return $"[{address}]";
            error = $"'{inner}' is not a valid IPv6 address";
        }
        else if (host.Contains(':', StringComparison.Ordinal))
            error = "an IPv6 address must be in brackets, such as [::1]:2379";
        else if (host.Length > HostLengthMax)
            error = $"a host name can have at most {HostLengthMax} characters";
        else if (host.All(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_'))
            return host.ToLowerInvariant();
        else
            error = $"'{host}' is not a valid host name";
        return null;
    }
}
