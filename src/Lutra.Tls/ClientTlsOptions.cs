using System.Net.Security;

namespace Lutra.Tls;

/// <summary>TLS settings of a client.</summary>
public sealed record ClientTlsOptions
{
    /// <summary>The client's own certificate, for servers that require one, and the CAs of trusted servers.</summary>
    public TlsFiles Files { get; init; } = new(null, null, null);

    /// <summary>Trusts every server, so that anyone in between can read and change everything. For tests only.</summary>
    public bool SkipVerification { get; init; }

    /// <exception cref="TlsException">A file is invalid.</exception>
    public SslClientAuthenticationOptions Load() => With(Open().Current);

    internal Credentials Open() => Files is { RevocationListFile: not null, TrustedCaFile: null }
        ? throw new TlsException($"{Files.RevocationListFile} is a revocation list without trusted CAs. Specify their file, too.")
        : Credentials.Open(Files, TimeProvider.System, _ => { });

    internal SslClientAuthenticationOptions With(LoadedCredentials credentials)
    {
        return new SslClientAuthenticationOptions
        {
            ClientCertificateContext = credentials.Own,
            CertificateChainPolicy = CertificateTrust.Policy(credentials.Trusted),
            RemoteCertificateValidationCallback = SkipVerification ? Unverified.BelieveAnybody
                : credentials.Trusted is { } trusted ? CertificateTrust.CheckServer(trusted, credentials.Revoked) : null,
        };
    }
}
