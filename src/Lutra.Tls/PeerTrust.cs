using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>What shows that the peers' CA is being replaced. The default is for peers without certificates.</summary>
/// <param name="Issuer">Identifies the CA of this node's certificate. A successor often has the same name, so it includes the key.</param>
internal readonly record struct PeerTrust(string? Issuer, bool TrustsSeveralCas)
{
    public static PeerTrust Of(LoadedCredentials loaded)
    {
        var own = loaded.Own?.TargetCertificate;
        var key = own?.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.RawData ?? [];
        return new(own?.Issuer + Convert.ToHexString(key), loaded.Trusted is { Count: > 1 });
    }
}
