using Lutra.Raft;

namespace Lutra.Node.Peers.Links;

/// <summary>An address to keep connected.</summary>
/// <param name="Address">As <see cref="INetwork.Dial"/> takes it.</param>
/// <param name="Node">The node that must answer there; null: any.</param>
/// <param name="IsProbe">Only ask now and then which cluster the node there belongs to. See <see cref="Links.Handshake.ProbeOf"/>.</param>
internal sealed record PeerTarget(string Address, NodeId? Node, bool IsProbe = false);
