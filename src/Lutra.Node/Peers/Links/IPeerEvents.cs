using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Peers.Links;

/// <summary>
/// Events from the peers for the node's loop. All are raised on the loop, inside calls of <see cref="PeerConnections"/>, which handlers may
/// call again.
/// </summary>
internal interface IPeerEvents
{
    /// <summary>What this node knows now about itself and the other members. Sent with every hello.</summary>
    IReadOnlyList<MemberEvidence> Evidence { get; }

    /// <summary>
    /// Validates a hello that passed the handshake, for example an id that belongs to another node. Returns the reason to refuse the peer,
    /// or null.
    /// </summary>
    PeerRefusal? Validate(Hello hello);

    /// <summary>
    /// A peer was accepted, or sent a new hello because its state changed. From now on <see cref="PeerConnections.Send"/> reaches it.
    /// </summary>
    /// <param name="address">The dialled address; null if the peer dialled.</param>
    void HelloReceived(Hello hello, string? address);

    /// <summary>This node answered at <paramref name="address"/>, which is not dialled again.</summary>
    void FoundSelf(string address);

    /// <summary>Another process answered as this node at <paramref name="address"/>. Repeated for each attempt.</summary>
    void FoundCopy(Hello copy, string address);

    /// <summary>
    /// A frame from an accepted peer. Frames other than <see cref="FormationFrame"/> only come from members of the same cluster.
    /// </summary>
    void Received(NodeId from, PeerFrame frame);

    /// <summary>The last connection with a peer ended. Unanswered frames may or may not have arrived.</summary>
    void Lost(NodeId peer);

    /// <summary>
    /// The peer's process has ended: the connection broke and redialling was refused at once. Called after <see cref="Lost"/>, and never
    /// for a peer that can be dialled again.
    /// </summary>
    void PeerDied(NodeId peer);

    /// <summary>A configured address did not answer, or the wrong node did. Repeated for each attempt.</summary>
    void Unreachable(string address, string reason);

    /// <summary>A connection was closed because of what the other end sent. A recurring refusal is raised only now and then.</summary>
    void Rejected(string remote, string reason);

    /// <summary>One end refused the other, and this node knows who the peer is. Raised for each attempt.</summary>
    void Refused(Hello peer, PeerRefusal refusal, bool byPeer);
}
