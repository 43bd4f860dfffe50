namespace Lutra.Node.Model.Options;

/// <summary>
/// The URLs of a node that runs with etcd's options. Unlike other nodes it does not report its peer address: once it is a member, it has
/// the address that the cluster has recorded for it.
/// </summary>
/// <param name="Own">The node's name, its client URLs, and its peer URLs until it is a member.</param>
/// <param name="PeerListeners">Where the node listens for peers. Each accepts only its own scheme.</param>
/// <param name="InitialPeers">The URLs of the other nodes, for a node that is not a member yet.</param>
internal sealed record UrlOptions(MemberUrls Own, IReadOnlyList<HttpUrl> PeerListeners, IReadOnlyList<HttpUrl> InitialPeers)
{
    /// <summary>The peer URLs of <see cref="Own"/> were set, and are not a default.</summary>
    public bool HasPeerUrls { get; init; }

    public bool ListensOnlyWithTls => PeerListeners.All(url => url.IsTls);
}
