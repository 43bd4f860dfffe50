using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls.Tests;

/// <summary>A CA, perhaps issued by another one, with its revocation list.</summary>
internal sealed class TestIssuer : IDisposable
{
    private static readonly DateTimeOffset from = DateTimeOffset.UtcNow.AddDays(-1);
    private static readonly DateTimeOffset to = DateTimeOffset.UtcNow.AddDays(1);

    private readonly CertificateRevocationListBuilder revoked = new();

    public TestIssuer(string name, TestIssuer? parent = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        if (parent is null)
            Certificate = request.CreateSelfSigned(from, to);
        else
        {
            using var issued = request.Create(parent.Certificate, from, to, RandomNumberGenerator.GetBytes(8));
            Certificate = issued.CopyWithPrivateKey(key);
        }
    }

    public X509Certificate2 Certificate { get; }

    public string Pem => Certificate.ExportCertificatePem() + "\n";

    /// <summary>A certificate of <paramref name="ca"/> with its name and key, which has expired.</summary>
    public X509Certificate2 IssueExpired(TestIssuer ca)
    {
        var request = new CertificateRequest(ca.Certificate.SubjectName, ca.Certificate.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.Create(Certificate, from, from.AddHours(1), RandomNumberGenerator.GetBytes(8));
    }

    /// <summary>A certificate for clients and servers on this machine.</summary>
    /// <param name="alias">A host name that it also covers, together with the loopback address.</param>
    /// <param name="issuerUrl">The address that it names for its issuer, OCSP and the revocation list.</param>
    public X509Certificate2 Issue(string name, string? alias = null, string? issuerUrl = null, DateTimeOffset? until = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")], false));
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        if (alias is not null)
        {
            names.AddDnsName(alias);
            names.AddIpAddress(System.Net.IPAddress.Loopback);
        }

        if (issuerUrl is not null)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension([issuerUrl], [issuerUrl]));
            request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([issuerUrl]));
        }

        request.CertificateExtensions.Add(names.Build());
        using var issued = request.Create(Certificate, from, until ?? to, RandomNumberGenerator.GetBytes(8));
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>Writes <c>PATH.crt</c> and <c>PATH.key</c>.</summary>
    public static TlsFiles Save(X509Certificate2 certificate, string path)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        File.WriteAllText($"{path}.crt", certificate.ExportCertificatePem());
        File.WriteAllText($"{path}.key", key.ExportPkcs8PrivateKeyPem());
        return new TlsFiles($"{path}.crt", $"{path}.key", null);
    }

    public void Revoke(X509Certificate2 certificate) => revoked.AddEntry(certificate);

    /// <summary>The revocation list in DER form.</summary>
    public byte[] RevocationList()
    {
        using var key = Certificate.GetECDsaPrivateKey()!;
        return revoked.Build(Certificate.SubjectName, X509SignatureGenerator.CreateForECDsa(key), 1, to, HashAlgorithmName.SHA256, AuthorityKeyOf(Certificate));
    }

    public void Dispose() => Certificate.Dispose();

    private static X509AuthorityKeyIdentifierExtension AuthorityKeyOf(X509Certificate2 certificate) =>
        X509AuthorityKeyIdentifierExtension.CreateFromIssuerNameAndSerialNumber(certificate.IssuerName, certificate.SerialNumberBytes.Span);
}
