using System.Text.Json.Serialization;
using Lutra.Protocol.Json;

namespace Lutra.Protocol.Cluster;

internal sealed record MembersReply(string Cluster, IReadOnlyList<MemberReply> Members);

/// <param name="Id">In hexadecimal.</param>
/// <param name="NodeId">The label; a number if it is an integer.</param>
/// <param name="Name">The label, always as a string.</param>
/// <param name="HasStarted">Whether the member was ever reached.</param>
/// <param name="Promotion">"automatic" or "manual" for a learner; absent for a voter.</param>
/// <param name="Replaces">The id of the member that is removed when this one becomes a voter.</param>
internal sealed record MemberReply(
    string Id, [property: JsonConverter(typeof(LabelConverter))] string NodeId, string Name, string PeerAddress, string ClientAddress, bool IsLearner,
    bool HasStarted, bool IsLeader, string? Promotion = null, string? Replaces = null);
