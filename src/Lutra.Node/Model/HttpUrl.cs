using System.Net;
using Lutra.Abstractions;

namespace Lutra.Node.Model;

/// <summary>An address with the scheme <c>http</c> or <c>https</c>, which is how etcd names listeners and members.</summary>
/// <param name="Address">host:port as it was written, or the path of a Unix socket.</param>
internal sealed record HttpUrl(bool IsTls, string Address)
{
    /// <summary>The scheme is <c>unix</c> or <c>unixs</c>. Only clients use these.</summary>
    public bool IsSocket { get; init; }

    /// <summary>The address as <see cref="PeerAddress"/> spells it, if it is valid for a member.</summary>
    public string NormalAddress => PeerAddress.TryParse(Address, out _)?.ToString() ?? Address;

    public bool CanBeAdvertised => IsSocket || PeerAddress.TryParse(Address, out _) is not null;

    public bool IsLoopback => HostAndPort.Parse(NormalAddress).Host is var host
        && (IPAddress.TryParse(host, out var ip) ? IPAddress.IsLoopback(ip) : host == "localhost");

    /// <summary>Null unless the text has a scheme and a port, and no path. The host is not checked.</summary>
    public static HttpUrl? TryParse(string text) =>
        text.Split("://", 2) is [var scheme, var rest] && scheme.ToLowerInvariant() is ("http" or "https") and var known
        && rest.TrimEnd('/') is var address && address.AsSpan().IndexOfAny("/, ") < 0 && HostAndPort.TryParse(address) is not null
            ? new HttpUrl(known == "https", address)
            : null;

    /// <summary>Null unless the text names a Unix socket. As in etcd, the path is all that follows <c>://</c>.</summary>
    public static HttpUrl? TryParseSocket(string text) =>
        text.Split("://", 2) is [("unix" or "unixs") and var scheme, { Length: > 0 } path] && path.AsSpan().IndexOfAny(", \0") < 0
            ? new HttpUrl(scheme == "unixs", path) { IsSocket = true }
            : null;

    public override string ToString() => $"{(IsSocket ? "unix" : "http")}{(IsTls ? "s" : "")}://{Address}";
}
