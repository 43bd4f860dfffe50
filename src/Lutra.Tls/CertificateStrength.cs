using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>Finds keys and signatures that are too weak by NIST SP 800-131A.</summary>
internal static class CertificateStrength
{
    public const string Advice = "Use an ECDSA key or an RSA key of at least 2048 bits, and SHA-256.";

    /// <summary>Such as "an RSA key of 1024 bits"; null if nothing is weak.</summary>
    /// <param name="isAnchor">It is in a trust file, so nothing relies on its signature.</param>
    public static string? WeaknessOf(X509Certificate2 certificate, bool isAnchor = false)
    {
        using var rsa = certificate.GetRSAPublicKey();
        if (rsa is { KeySize: < 2048 })
            return $"an RSA key of {rsa.KeySize} bits";
        return isAnchor ? null : certificate.SignatureAlgorithm.Value switch
        {
            "1.2.840.113549.1.1.4" => "an MD5 signature",
            "1.2.840.113549.1.1.5" or "1.2.840.10045.4.1" or "1.2.840.10040.4.3" => "a SHA-1 signature",
            _ => null,
        };
    }
}
