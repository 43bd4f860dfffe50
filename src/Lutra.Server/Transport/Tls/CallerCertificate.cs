using System.Security.Cryptography.X509Certificates;
using Lutra.Tls;

namespace Lutra.Server.Transport.Tls;

/// <summary>The result of checking the caller's certificate; a feature of every TLS connection.</summary>
internal sealed class CallerCertificate(PeerProof peer)
{
    public const string NoCertificate = "no certificate was sent";

    /// <summary>Why the caller is not a trusted client; null if it is one.</summary>
    public string? ClientFault { get; set; } = NoCertificate;

    /// <summary>The common name of a trusted client; null if there is none.</summary>
    public string? User { get; set; }

    /// <summary>The SPIFFE ID of a trusted client; null if there is none.</summary>
    public string? SpiffeId { get; set; }

    /// <summary>Null unless the caller is a trusted client.</summary>
    public AcceptedCertificate? Client { get; set; }

    /// <summary>The certificate that the server has shown to the caller.</summary>
    public X509Certificate2? ServerCertificate { get; set; }

    /// <summary>Whether the caller is a trusted peer.</summary>
    public PeerProof Peer { get; set; } = peer;
}
