using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Lutra.Abstractions;

namespace Lutra.Client;

/// <summary>
/// Parses server addresses: <c>host:port</c>, <c>host</c> (port 2379), <c>:port</c> (localhost) or a URL, which may have a path prefix.
/// </summary>
public static class Endpoints
{
    private const int LengthMax = 2048;

    private const int CountMax = 100;
    private const int DefaultPort = 2379;

    /// <summary>Parses one address.</summary>
    /// <param name="text">Such as <c>localhost:2379</c>, <c>[::1]:2379</c> or <c>https://store.example/lutra</c>.</param>
    /// <param name="scheme">The default scheme: http or https.</param>
    /// <exception cref="LutraException">The address is invalid.</exception>
    public static Uri Parse(string text, string scheme = "http")
    {
        if (text.Length > LengthMax)
            throw new LutraException(LutraError.InvalidArgument, $"The endpoint is too long: {text.Length} characters, and the limit is {LengthMax}.");
        var whole = text.Contains("://", StringComparison.Ordinal) ? text : $"{scheme}://{Complete(text)}";
        var written = Uri.TryCreate(whole, UriKind.Absolute, out var uri);
        if (!written || uri!.Scheme is not ("http" or "https") || uri.Host.Length == 0 || uri.Query.Length > 0 || uri.Fragment.Length > 0 || uri.UserInfo.Length > 0)
            throw new LutraException(
                LutraError.InvalidArgument,
                $"'{WithoutPassword(text)}' is not a valid endpoint: expected host:port, such as localhost:2379, "
                + "or a URL without a user, such as http://10.0.0.7:2379/store.");
        return uri;
    }

    /// <summary>Parses a comma-separated list. Spaces around the commas and empty entries are ignored.</summary>
    /// <exception cref="LutraException">An address is invalid, or there are none or more than 100.</exception>
    public static IReadOnlyList<Uri> ParseList(string text) => ParseList(text, Uri.UriSchemeHttp);

    internal static IReadOnlyList<Uri> ParseList(string text, string scheme)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length > CountMax)
            throw new LutraException(LutraError.InvalidArgument, $"There are {parts.Length} endpoints in the list; the limit is {CountMax}.");
        Uri[] list = [.. parts.Select(part => Parse(part, scheme))];
        return list.Length > 0 ? list : throw new LutraException(LutraError.InvalidArgument, "The list of endpoints is empty.");
    }

    /// <summary>An invalid address for a message, without what may be a password.</summary>
    internal static string WithoutPassword(string text)
    {
        var start = text.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + 3 : 0;
        var at = text.LastIndexOf('@');

        // Connection strings of other stores have NAME=VALUE. With an '@' after it, the '=' may also be within the password of a URL.
        if (text.IndexOf('=') is >= 0 and var equals)
            return at > equals ? $"{text[..(start <= equals ? start : 0)]}***" : $"{WithoutPassword(text[..equals])}=***";
        if (at >= 0)
            return $"{text[..(start <= at ? start : 0)]}***{text[at..]}";

        // A list is split at a comma in a password too, and the part before it looks like a port.
        var colon = text.IndexOf(':', Math.Max(start, text.IndexOf(']') + 1));
        return colon >= 0 && !text[(colon + 1)..].Split('/')[0].All(char.IsAsciiDigit) ? $"{text[..colon]}:***" : text;
    }

    // A URL without a port has that of its scheme, as everywhere.
    private static string Complete(string address)
    {
        if (IPAddress.TryParse(address, out var ip) && ip.AddressFamily == AddressFamily.InterNetworkV6 && !address.StartsWith('['))
            return $"[{address}]:{DefaultPort}";
        if (address.StartsWith(':'))
            return $"localhost{address}";
        return address.Length == 0 || address.Contains('/') || HostAndPort.Split(address).Port is not null
            ? address
            : $"{address}:{DefaultPort}";
    }

    /// <summary>
    /// The index of the endpoint with an address that a server reported, or null. All loopback names count as equal, because a server may
    /// call itself by another one than its clients do.
    /// </summary>
    /// <param name="address">An untrusted address such as <c>10.0.0.7:2379</c>. It is only compared.</param>
    internal static int? Find(IReadOnlyList<Uri> endpoints, string? address)
    {
        if (address is not { Length: > 0 and <= LengthMax } || !Uri.TryCreate($"http://{address}", UriKind.Absolute, out var given))
            return null;
        for (var index = 0; index < endpoints.Count; index++)
        {
            var endpoint = endpoints[index];
            if (endpoint.Port == given.Port && (endpoint.Host == given.Host || (endpoint.IsLoopback && given.IsLoopback)))
                return index;
        }

        return null;
    }

    /// <summary>The short form for messages.</summary>
    internal static string Name(Uri endpoint) => endpoint is { Scheme: "http", PathAndQuery: "/" }
        ? string.Create(CultureInfo.InvariantCulture, $"{endpoint.Host}:{endpoint.Port}")
        : endpoint.ToString();
}
