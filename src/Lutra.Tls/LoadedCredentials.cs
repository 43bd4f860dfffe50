using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>The parsed content of the files.</summary>
/// <param name="Own">This side's certificate; null: none.</param>
/// <param name="Trusted">The trusted CAs; null: the machine's.</param>
internal sealed record LoadedCredentials(SslStreamCertificateContext? Own, X509Certificate2Collection? Trusted)
{
    /// <summary>The maximum number of certificates in a file.</summary>
    private const int CertificatesMax = 1000;

    private const string Ed25519 = "1.3.101.112";
    private const string Ed448 = "1.3.101.113";

    /// <summary>Refused certificates; null: none.</summary>
    public RevokedCertificates? Revoked { get; init; }

    /// <summary>Returns why the certificate of a client or connecting peer is refused, or null.</summary>
    /// <param name="shown">The certificate.</param>
    /// <param name="between">Intermediate certificates that were sent with it.</param>
    public string? FaultOfClient(X509Certificate2 shown, X509Certificate2Collection between) => Trusted is null
        ? "this server trusts no client certificates"
        : CertificateTrust.FaultOfClient(shown, between, Trusted) ?? Revoked?.FaultOf([shown, .. between]);

    /// <summary>Whether a client can accept this side's certificate for a host. True if there is nothing to compare.</summary>
    internal bool Covers(string host)
    {
        try
        {
            return Own?.TargetCertificate.MatchesHostname(host, allowWildcards: true, allowCommonName: false) ?? true;
        }
        catch (Exception invalid) when (invalid is ArgumentException or CryptographicException)
        {
            return true;
        }
    }

    internal static LoadedCredentials Parse(TlsFiles files, TlsTexts texts) => new(
        texts.Certificate is { } certificate ? OwnOf(files, certificate, texts.Key ?? throw new TlsException($"{files.CertificateFile} is a certificate without a private key. Specify the key's file, too.")) : null,
        texts.TrustedCa is { } ca ? All(files.TrustedCaFile!, ca) : null)
    {
        Revoked = texts.RevocationList is { } list ? RevokedCertificates.Parse(files.RevocationListFile!, list) : null,
    };

    private static SslStreamCertificateContext OwnOf(TlsFiles files, string certificate, string key)
    {
        var all = All(files.CertificateFile!, certificate);
        CryptographicException? mismatch = null;
        foreach (var one in all)
        {
            try
            {
                var leaf = WithKey(one, key);

                // Without a trust of its own, .NET would prefer the machine's certificates to those of the file.
                var trust = SslCertificateTrust.CreateForX509Collection([.. all]);
                all.Remove(one);
                return SslStreamCertificateContext.Create(leaf, all, offline: true, trust);
            }
            catch (Exception fault) when (fault is CryptographicException or ArgumentException)
            {
                mismatch ??= fault as CryptographicException ?? new CryptographicException(fault.Message.Split(" (Parameter", 2)[0], fault);
            }
        }

        throw new TlsException(FaultOfKey(files, all[0], key, mismatch!), mismatch);
    }

    private static string FaultOfKey(TlsFiles files, X509Certificate2 first, string key, CryptographicException mismatch)
    {
        if (key.Contains("ENCRYPTED", StringComparison.Ordinal))
            return $"{files.KeyFile} is encrypted. A node starts unattended, so its key must not be encrypted.";
        if (first.PublicKey.Oid.Value is Ed25519 or Ed448)
            return $"{files.CertificateFile} has an {(first.PublicKey.Oid.Value == Ed25519 ? "Ed25519" : "Ed448")} key, which .NET cannot use for TLS. Use a certificate with an ECDSA key (P-256, P-384 or P-521) or an RSA key.";
        return $"{files.KeyFile} is not the private key of {files.CertificateFile}: {mismatch.Message}";
    }

    internal static X509Certificate2 WithKey(X509Certificate2 certificate, string key)
    {
        var leaf = X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key);
        if (!OperatingSystem.IsWindows())
            return leaf;

        // On Windows, TLS accepts only keys in a key store.
        using (leaf)
            return X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), null);
    }

    private static X509Certificate2Collection All(string file, string text)
    {
        var all = new X509Certificate2Collection();
        try
        {
            all.ImportFromPem(text);
        }
        catch (CryptographicException fault)
        {
            throw new TlsException($"{file} has an invalid certificate: {fault.Message}", fault);
        }

        if (all.Count is > 0 and <= CertificatesMax)
            return all;
        var found = all.Count == 0 && text.Contains("PRIVATE KEY-----", StringComparison.Ordinal) ? " It has a private key." : "";
        throw new TlsException($"{file} has {all.Count} certificates in PEM form (-----BEGIN CERTIFICATE-----); it must have from 1 to {CertificatesMax}.{found}");
    }
}
