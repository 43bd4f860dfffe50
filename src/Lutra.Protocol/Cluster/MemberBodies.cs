using System.Text.Json.Serialization;
using Lutra.Protocol.Json;

namespace Lutra.Protocol.Cluster;

/// <summary>A member to add or to replace another. The address may be in any one of three fields, the label in either of two.</summary>
internal sealed record MemberBody
{
    /// <summary>The label of the new node; without it, the one that the node reports.</summary>
    [JsonConverter(typeof(LabelConverter))]
    public string? NodeId { get; init; }

    /// <summary>The same as <see cref="NodeId"/>.</summary>
    [JsonConverter(typeof(LabelConverter))]
    public string? Name { get; init; }

    /// <summary>The address for peers, as host:port.</summary>
    public string? Address { get; init; }

    /// <summary>The same as <see cref="Address"/>.</summary>
    public string? PeerAddress { get; init; }

    /// <summary>The same as <see cref="Address"/>.</summary>
    public string? RaftAddress { get; init; }

    /// <summary>The address for clients; by default the same.</summary>
    public string? ClientAddress { get; init; }

    /// <summary>"automatic" (the default) or "manual".</summary>
    public string? Promotion { get; init; }
}

/// <summary>A member to remove.</summary>
internal sealed record LeaveBody
{
    /// <summary>The member's label, id or address.</summary>
    [JsonConverter(typeof(LabelConverter))]
    public required string NodeId { get; init; }
}

/// <summary>A request to transfer leadership.</summary>
internal sealed record MoveLeaderBody
{
    /// <summary>A voter's label, id or address; without it, the most up-to-date one.</summary>
    [JsonConverter(typeof(LabelConverter))]
    public string? To { get; init; }
}

/// <summary>The result of a committed membership change.</summary>
/// <param name="Status">"ok".</param>
/// <param name="MemberId">The changed member, in hexadecimal.</param>
/// <param name="Changed">False if there was nothing to change.</param>
internal sealed record MemberChangeReply(string Status, string MemberId, bool Changed, string Cluster, IReadOnlyList<MemberReply> Members);

/// <param name="LeaderId">The leader's label.</param>
internal sealed record LeaderChangeReply(string Status, [property: JsonConverter(typeof(LabelConverter))] string LeaderId);

/// <summary>The values of <c>promotion</c>.</summary>
internal static class PromotionNames
{
    public const string Automatic = "automatic";
    public const string Manual = "manual";
}
