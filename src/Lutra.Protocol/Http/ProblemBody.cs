using System.Text.Json.Serialization;
using Lutra.Protocol.Cluster;
using Lutra.Protocol.Json;

namespace Lutra.Protocol.Http;

/// <summary>An error: the members of RFC 9457, and <c>error</c>, <c>code</c> and <c>leader_id</c> for clients that expect those.</summary>
internal sealed record ProblemBody
{
    public required string Type { get; init; }

    public required string Title { get; init; }

    public required int Status { get; init; }

    public string? Detail { get; init; }

    /// <summary>The same text as <see cref="Title"/>.</summary>
    public required string Error { get; init; }

    /// <summary>One of <see cref="ProblemCodes"/>.</summary>
    public required string Code { get; init; }

    [JsonConverter(typeof(LabelConverter))]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? LeaderId { get; init; }

    /// <summary>The leader, if another node could handle the request. Absent if unknown or of no help.</summary>
    public LeaderReply? Leader { get; init; }

    /// <summary>For a failed compare: the key's revision; 0 if it does not exist.</summary>
    public long? CurrentRevision { get; init; }

    /// <summary>For a size error: the limit in bytes or operations.</summary>
    public long? Limit { get; init; }

    /// <summary>For a size error: the size, or the part that was read.</summary>
    public long? Size { get; init; }

    /// <summary>For a size error: the option that sets the limit; absent if it is fixed.</summary>
    public string? Option { get; init; }
}
