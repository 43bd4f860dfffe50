using System.Net;
using System.Security.Cryptography.X509Certificates;
using Lutra.Abstractions;
using Lutra.Storage.Files;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The self-signed certificate of <c>--auto-tls</c>. Created at the first start and renewed before it expires.</summary>
/// <param name="File">The path of the PEM file with certificate, CA and key.</param>
/// <param name="Address">The address that it covers, beside this machine's names.</param>
internal sealed record AutoTls(string File, string Address, int ValidityYears)
{
    private static readonly TimeSpan RenewedBefore = TimeSpan.FromDays(30);

    public static string FileOf(string folder, string label) => Path.Combine(folder, $"auto-tls-{label}.pem");

    /// <summary>
    /// Creates the certificate if it is missing or expires soon. Throws <see cref="IOException"/> or <see
    /// cref="UnauthorizedAccessException"/> if the file cannot be written.
    /// </summary>
    public void Write(DateTimeOffset now)
    {
        if (IsStillValid(now))
            return;
        GitIgnore.CreateDataFolder(Path.GetDirectoryName(Path.GetFullPath(File))!, "/auto-tls-*.pem");
        var validity = TimeSpan.FromDays(365 * ValidityYears);
        using var authority = CertificateAuthority.Create(CertificateInUse.GeneratedCaName, now, validity);
        var (certificate, key) = authority.Issue("lutra", Hosts(), isServer: true, isClient: true, now, validity);
        FileReplacement.WriteText(File, certificate + authority.CertificatePem + key);
    }

    private bool IsStillValid(DateTimeOffset now)
    {
        try
        {
            using var made = X509Certificate2.CreateFromPem(System.IO.File.ReadAllText(File));
            return made.NotAfter > (now + RenewedBefore).LocalDateTime;
        }
        catch (Exception fault) when (fault is IOException or System.Security.Cryptography.CryptographicException)
        {
            return false;
        }
    }

    private string[] Hosts()
    {
        var host = HostAndPort.Parse(Address).Host;
        return [.. new[] { host, "localhost", IPAddress.Loopback.ToString(), IPAddress.IPv6Loopback.ToString(), Dns.GetHostName() }.Distinct(StringComparer.OrdinalIgnoreCase)];
    }
}
