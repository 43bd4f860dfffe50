using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Certificates;

/// <summary>Reads the certificates in a file. A file that is missing or invalid has none.</summary>
internal static class CertificateFile
{
    public static X509Certificate2Collection All(string file)
    {
        var all = new X509Certificate2Collection();
        try
        {
            if (File.Exists(file))
                all.ImportFromPem(PemText.Read(file, PemText.Certificate));
            return all;
        }
        catch (CryptographicException)
        {
            return [];
        }
    }

    /// <summary>The certificate of the file's holder, which may stand anywhere among those of its issuers.</summary>
    public static X509Certificate2? Leaf(string file)
    {
        var all = All(file);
        return all.FirstOrDefault(one => all.All(other => other.Equals(one) || other.Issuer != one.Subject)) ?? all.FirstOrDefault();
    }

    /// <summary>Such as "expires on 2027-03-14".</summary>
    public static string Expiry(X509Certificate2 certificate)
    {
        var end = certificate.NotAfter.ToUniversalTime();
        return FormattableString.Invariant($"{(end < DateTime.UtcNow ? "expired" : "expires")} on {end:yyyy-MM-dd}");
    }
}
