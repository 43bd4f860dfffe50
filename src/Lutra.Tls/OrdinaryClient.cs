using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>
/// Judges a server's certificate as the clients of Go, Python and browsers do, which are stricter than Lutra's own. They are given only the
/// root of a chain, so the server must send the rest, and they do not take a common name for a host.
/// </summary>
internal static class OrdinaryClient
{
    /// <summary>Returns why such a client refuses a certificate, or null.</summary>
    /// <param name="sent">The certificates that the server sends with it.</param>
    /// <param name="authorities">The chain of the CA. If it has no root, its topmost certificates are trusted.</param>
    /// <param name="host">Null: any.</param>
    /// <param name="isStrict">Whether the client also demands extensions that most clients do without.</param>
    public static string? FaultOf(
        X509Certificate2 certificate, X509Certificate2Collection sent, X509Certificate2Collection authorities, string? host,
        bool isStrict = true)
    {
        if (host is not (null or ['*', ..]) && !certificate.MatchesHostname(host, allowWildcards: true, allowCommonName: false))
            return $"its alternative names do not cover {host}";
        X509Certificate2[] roots = [.. authorities.Where(IsRoot)];
        if (roots.Length == 0)
            roots = [.. authorities.Where(ca => authorities.All(other => other.Subject != ca.Issuer))];
        return CertificateTrust.FaultOfServer(certificate, sent, [.. roots])?.TrimEnd('.')
            ?? (isStrict ? FaultOfExtensions(certificate, [.. roots, .. sent]) : null);
    }

    /// <summary>What OpenSSL's strict mode demands of a chain after RFC 5280. Python uses that mode since 3.13.</summary>
    private static string? FaultOfExtensions(X509Certificate2 issued, X509Certificate2[] candidates)
    {
        var issuers = candidates.Where(ca => CertificateInUse.HasIssued(ca, issued));
        if (IsRoot(issued) || issuers.MaxBy(ca => (IsRoot(ca), ca.NotAfter)) is not { } issuer)
            return null;
        return Lacks<X509KeyUsageExtension>(issuer, "keyUsage")
            ?? Lacks<X509BasicConstraintsExtension>(issuer, "basicConstraints, marked as critical", mustBeCritical: true)
            ?? Lacks<X509SubjectKeyIdentifierExtension>(issuer, "subjectKeyIdentifier")
            ?? Lacks<X509AuthorityKeyIdentifierExtension>(issued, "authorityKeyIdentifier")
            ?? FaultOfExtensions(issuer, [.. candidates.Where(ca => ca.Subject != issuer.Subject)]);
    }

    private static string? Lacks<T>(X509Certificate2 certificate, string name, bool mustBeCritical = false)
        where T : X509Extension =>
        certificate.Extensions.OfType<T>().Any(extension => extension.Critical || !mustBeCritical)
            ? null
            : $"{certificate.Subject} must be reissued with the extension {name}, which strict clients such as Python demand";

    private static bool IsRoot(X509Certificate2 certificate) => certificate.Subject == certificate.Issuer;
}
