using System.Net;
using Lutra.Abstractions;

namespace Lutra.Server.Port;

/// <summary>An address to listen on: <c>host:port</c>, <c>[::1]:port</c>, or <c>:port</c> for localhost.</summary>
/// <param name="Host">"localhost" or an IP address.</param>
/// <param name="Port">0 means any free port.</param>
public sealed record ListenAddress(string Host, int Port)
{
    public const string Localhost = "localhost";

    /// <summary>Null for localhost, which stands for both of its addresses.</summary>
    public IPAddress? Ip => Host == Localhost ? null : IPAddress.Parse(Host);

    /// <summary>Whether only this machine can connect.</summary>
    public bool IsLoopback => Ip is not { } ip || IPAddress.IsLoopback(ip);

    /// <summary>Throws <see cref="FormatException"/> with the fault and a valid example.</summary>
    public static ListenAddress Parse(string text)
    {
        var (host, portText) = HostAndPort.Split(text);
        if (!HostAndPort.TryParsePort(portText, out var port))
            throw new FormatException($"'{text}' is not a valid listen address: it must be host:port with a port from 0 to 65535, such as localhost:2379.");
        if (host.Length == 0 || host.Equals(Localhost, StringComparison.OrdinalIgnoreCase))
            return new ListenAddress(Localhost, port);
        if (host is ['[', .. var inner, ']'])
            host = inner;
        else if (host.Contains(':'))
            throw new FormatException($"'{text}' is not a valid listen address: an IPv6 address must be in brackets, such as [::1]:2379.");
        return IPAddress.TryParse(host, out var ip)
            ? new ListenAddress(ip.ToString(), port)
            : throw new FormatException($"'{text}' is not a valid listen address: '{host}' is neither localhost nor an IP address; 0.0.0.0 means all interfaces.");
    }

    public override string ToString() => new HostAndPort(Host, Port).ToString();
}
