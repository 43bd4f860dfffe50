using Lutra.Node.Model;
using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>A node without a cluster wants to join: it is added, or assigned to the member that was added for its address.</summary>
/// <param name="AsOf">
/// The node had never been a member up to this log index when it asked. If it was a member since, it was removed and the request is
/// outdated.
/// </param>
internal sealed record AdmitNode(NodeId Node, string Label, bool LabelGiven, string PeerAddress, string ClientAddress, LogIndex AsOf) : MemberChange;

/// <summary>Transfers leadership to this voter; null: to the most up-to-date one. Queued like a membership change.</summary>
internal sealed record MoveLeader(string? To) : MemberChange;

/// <summary>Changes the address at which the others look for a member that is down, or that runs with etcd's options.</summary>
internal sealed record MoveMember(string Member, string PeerAddress) : MemberChange;

/// <summary>An <see cref="AddMember"/> or a <see cref="MoveMember"/> from etcd's API.</summary>
/// <param name="Attributes">The <see cref="MemberUrls"/> with the peer URLs that the caller gave.</param>
internal sealed record ChangeWithUrls(MemberChange Change, string Attributes) : MemberChange;
