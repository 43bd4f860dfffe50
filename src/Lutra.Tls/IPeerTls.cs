using System.Net.Security;

namespace Lutra.Tls;

/// <summary>Mutual TLS between peers, based on certificate files or on a shared secret. Thread-safe.</summary>
internal interface IPeerTls
{
    /// <summary>Connections without TLS are still opened and accepted, because the cluster is migrating.</summary>
    bool AllowsCleartext => false;

    /// <summary>Returns the options to connect to a peer.</summary>
    SslClientAuthenticationOptions Dial(string host);

    /// <param name="accepted">Receives the peer's certificate during the handshake, if it can be revoked.</param>
    SslClientAuthenticationOptions Dial(string host, Action<AcceptedCertificate> accepted) => Dial(host);

    /// <summary>Returns the options to accept a peer.</summary>
    /// <param name="judged">Receives the result of the certificate check before the handshake completes.</param>
    SslServerAuthenticationOptions Answer(Action<PeerProof> judged);
}
