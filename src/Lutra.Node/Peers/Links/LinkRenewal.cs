using Lutra.Node.Model.Options;

namespace Lutra.Node.Peers.Links;

/// <summary>
/// Replaces connections while the peers' CA is replaced. A connection is aborted when the CA of its handshake is dropped, and the writes
/// on it would fail. So a node that gets a certificate of another CA dials its peers again, and the new connections take over from the
/// open ones. Loop only.
/// </summary>
internal sealed class LinkRenewal(Dialler dialler, PeerOptions options)
{
    // A node's listener checks the files by itself, so it may show the old certificate for another second.
    private const long DelayMs = 1_500;

    private string? issuer = options.Trust?.Invoke().Issuer;

    public void Check(IEnumerable<ConnectedPeer> peers, long nowMs)
    {
        var present = options.Trust?.Invoke().Issuer;
        if (present == issuer)
            return;
        issuer = present;
        foreach (var peer in peers)
            dialler.DialAgain(peer.Node, nowMs + DelayMs);
    }

    /// <summary>A peer with a greater id cannot replace the connection that this node has dialled. Its attempt asks this node to.</summary>
    public void Established(ConnectedPeer peer, PeerLink link, long nowMs)
    {
        if (!link.IsDialled && link != peer.Preferred && options.Trust?.Invoke() is { TrustsSeveralCas: true })
            dialler.DialAgain(peer.Node, nowMs + DelayMs);
    }
}
