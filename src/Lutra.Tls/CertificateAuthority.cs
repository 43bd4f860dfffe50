using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>Creates a CA and issues certificates. The keys that it creates are on the elliptic curve P-256.</summary>
internal sealed class CertificateAuthority : IDisposable
{
    // Tolerates differing clocks.
    private static readonly TimeSpan Slack = TimeSpan.FromHours(1);

    private readonly X509Certificate2 certificate;

    // The certificates between an issued one and the root, as PEM. Empty if this CA is the root.
    private readonly string intermediates;

    private CertificateAuthority(X509Certificate2 certificate, string intermediates)
    {
        this.certificate = certificate;
        this.intermediates = intermediates;
    }

    public string CertificatePem => certificate.ExportCertificatePem() + "\n";

    /// <summary>The private key. Whoever has it can issue certificates.</summary>
    public string KeyPem => KeyOf(certificate);

    internal string Subject => certificate.Subject;

    public static CertificateAuthority Create(string name, DateTimeOffset now, TimeSpan validity)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName($"CN={Escaped(name)}"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return new CertificateAuthority(request.CreateSelfSigned(now - Slack, now + validity), "");
    }

    /// <summary>
    /// Loads an existing CA, which has an ECDSA or RSA key. Its certificate comes first, and those of its issuers may follow. Throws
    /// <see cref="CryptographicException"/> or <see cref="ArgumentException"/> if it is invalid.
    /// </summary>
    public static CertificateAuthority Read(string certificatePem, string keyPem)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(certificatePem);
        var own = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        List<X509Certificate2> chain = [];
        var link = all.FirstOrDefault();
        while (link is not null && link.Subject != link.Issuer && !chain.Contains(link))
        {
            chain.Add(link);
            link = all.Where(issuer => CertificateInUse.HasIssued(issuer, chain[^1])).MaxBy(issuer => issuer.NotAfter);
        }

        return new(own, string.Concat(chain.Select(each => each.ExportCertificatePem() + "\n")));
    }

    /// <summary>Issues a certificate for a server, a client, or a peer, which is both. Its intermediates follow it.</summary>
    /// <param name="name">The common name, which can authenticate a client.</param>
    /// <param name="hosts">Host names and IP addresses.</param>
    public (string CertificatePem, string KeyPem) Issue(string name, IReadOnlyList<string> hosts, bool isServer, bool isClient, DateTimeOffset now, TimeSpan validity)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName($"CN={Escaped(name)}"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        var uses = new OidCollection();
        if (isServer)
            uses.Add(new Oid(CertificateTrust.ServerUse));
        if (isClient)
            uses.Add(new Oid(CertificateTrust.ClientUse));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(uses, false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        if (certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } issuerKey)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuerKey));
        if (hosts.Count > 0)
            request.CertificateExtensions.Add(Names(hosts));
        Span<byte> serial = stackalloc byte[16];
        RandomNumberGenerator.Fill(serial);
        serial[0] &= 0x7F;
        var ends = now + validity < certificate.NotAfter ? now + validity : certificate.NotAfter;
        if (!certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority))
            throw new CryptographicException($"{Subject} is not a CA, so it cannot issue certificates.");
        using var caKey = PrivateKeyOf(certificate);
        var signer = caKey is RSA rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa((ECDsa)caKey);
        using var issued = request.Create(certificate.SubjectName, signer, Latest(now - Slack, certificate.NotBefore), ends, serial);
        return (issued.ExportCertificatePem() + "\n" + intermediates, key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    public void Dispose() => certificate.Dispose();

    private static DateTimeOffset Latest(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    private static string KeyOf(X509Certificate2 certificate)
    {
        using var key = PrivateKeyOf(certificate);
        return key.ExportPkcs8PrivateKeyPem() + "\n";
    }

    private static AsymmetricAlgorithm PrivateKeyOf(X509Certificate2 certificate) => certificate.GetECDsaPrivateKey()
        ?? (AsymmetricAlgorithm?)certificate.GetRSAPrivateKey()
        ?? throw new CryptographicException("The key of a CA must be an ECDSA or RSA key.");

    private static X509Extension Names(IReadOnlyList<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var ip))
                names.AddIpAddress(ip);
            else
                names.AddDnsName(host);
        }

        return names.Build();
    }

    /// <summary>RFC 4514, section 2.4.</summary>
    private static string Escaped(string name) => string.Concat("\"", name.Replace("\"", "\"\"", StringComparison.Ordinal), "\"");
}
