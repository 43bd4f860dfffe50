namespace Lutra.Tls;

/// <summary>The result of checking a peer's certificate.</summary>
/// <param name="Fault">Why the peer is refused; null if it is accepted.</param>
/// <param name="Proves">Whether the certificate covers a host; null: any host is accepted.</param>
internal sealed record PeerProof(string? Fault, Func<string, bool>? Proves)
{
    /// <summary>Accepts a peer without any certificate check.</summary>
    public static PeerProof Anybody { get; } = new(null, null);

    /// <summary>The peer has proved that it knows the shared secret.</summary>
    internal bool HasSecret { get; init; }

    /// <summary>Null unless a CA vouches for the peer.</summary>
    internal AcceptedCertificate? Certificate { get; init; }

    public static PeerProof Refused(string fault) => new(fault, null);
}
