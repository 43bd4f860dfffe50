using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Cli.Commands.Certificates;

/// <summary>The host names and IP addresses that a certificate covers.</summary>
internal static class HostNames
{
    public static readonly IReadOnlyList<string> Loopback = ["localhost", "127.0.0.1", "::1"];

    /// <summary>Reads a list such as <c>db1,*.example.org,[::1]</c>. Returns null if it is empty or invalid.</summary>
    public static string[]? TryParse(string list)
    {
        var hosts = list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return hosts.Length > 0 && hosts.All(IsHost) ? Array.ConvertAll(hosts, WithoutBrackets) : null;
    }

    /// <summary>The names in a certificate file: none for that of a client, and null if the file is missing or invalid.</summary>
    public static string[]? In(string file)
    {
        using var certificate = CertificateFile.Leaf(file);
        if (certificate is null)
            return null;
        return certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault() is { } names
            ? [.. names.EnumerateDnsNames(), .. names.EnumerateIPAddresses().Select(ip => ip.ToString())]
            : [];
    }

    /// <summary>
    /// The names that Lutra has given a node; null if it has no server certificate. A company's certificate may cover other machines, so
    /// the peer certificate decides then.
    /// </summary>
    public static string[]? OfNode(string serverFile, string peerFile)
    {
        using var server = CertificateFile.Leaf(serverFile);
        return In(server is null || Authorities.IsOfLutra(server.Issuer) ? serverFile : peerFile);
    }

    private static string WithoutBrackets(string host) => IPAddress.TryParse(host, out var ip) ? ip.ToString() : host;

    private static bool IsHost(string text) => IPAddress.TryParse(text, out _)
        || Uri.CheckHostName(text.StartsWith("*.", StringComparison.Ordinal) ? text[2..] : text) == UriHostNameType.Dns;
}
