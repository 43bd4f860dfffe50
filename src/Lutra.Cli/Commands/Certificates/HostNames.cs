using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Cli.Certificates;

/// <summary>The host names and IP addresses that a certificate covers.</summary>
internal static class HostNames
{
    /// <summary>Reads a list such as <c>db1,*.example.org,[::1]</c>. Returns null if it is empty or invalid.</summary>
    public static string[]? TryParse(string list)
    {
        var hosts = list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return hosts.Length > 0 && hosts.All(IsHost) ? Array.ConvertAll(hosts, WithoutBrackets) : null;
    }

    /// <summary>The names in a certificate file: none for that of a client, and null if the file is missing or invalid.</summary>
    public static string[]? In(string file)
    {
        if (!File.Exists(file))
            return null;
        try
        {
            using var certificate = X509CertificateLoader.LoadCertificateFromFile(file);
            return certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault() is { } names
                ? [.. names.EnumerateDnsNames(), .. names.EnumerateIPAddresses().Select(ip => ip.ToString())]
                : [];
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private static string WithoutBrackets(string host) => IPAddress.TryParse(host, out var ip) ? ip.ToString() : host;

    private static bool IsHost(string text) => IPAddress.TryParse(text, out _)
        || Uri.CheckHostName(text.StartsWith("*.", StringComparison.Ordinal) ? text[2..] : text) == UriHostNameType.Dns;
}
