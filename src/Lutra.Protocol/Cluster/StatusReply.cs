using System.Text.Json.Serialization;
using Lutra.Protocol.Json;

namespace Lutra.Protocol.Cluster;

/// <summary>The state of a node. Some values appear under several names, for different clients.</summary>
internal sealed record StatusReply
{
    /// <summary>The label; a number if it is an integer.</summary>
    [JsonConverter(typeof(LabelConverter))]
    public required string NodeId { get; init; }

    /// <summary>The random id of the node's data folder, in hexadecimal.</summary>
    public required string Id { get; init; }

    /// <summary>The label, always as a string.</summary>
    public required string Name { get; init; }

    public string? Cluster { get; init; }

    public required string ClusterName { get; init; }

    /// <summary>The role for older clients: Follower, Candidate, Leader, Learner or Waiting.</summary>
    public required string State { get; init; }

    /// <summary>One of <see cref="RoleNames"/>.</summary>
    public required string Role { get; init; }

    public required ulong Term { get; init; }

    [JsonPropertyName("isLeader")]
    public required bool IsLeader { get; init; }

    [JsonConverter(typeof(LabelConverter))]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? LeaderId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public LeaderReply? Leader { get; init; }

    public required ulong CommitIndex { get; init; }

    public required ulong AppliedIndex { get; init; }

    public required ulong LastIndex { get; init; }

    public required long Revision { get; init; }

    public required long CompactRevision { get; init; }

    public required int Members { get; init; }

    public required string Version { get; init; }

    public required string Health { get; init; }

    public required bool OutOfSpace { get; init; }

    public long? QuotaBytes { get; init; }

    /// <summary>The cluster's feature level, as far as the node has applied it. Null until the cluster is created.</summary>
    public long? FeatureLevel { get; init; }

    /// <summary>A random id, in hexadecimal, that is new at each start of the node. Null until the cluster is created.</summary>
    public string? Run { get; init; }

    public IReadOnlyList<AlarmReply> Alarms { get; init; } = [];

    /// <summary>Until the cluster is created: what the node waits for, one line each.</summary>
    public required IReadOnlyList<string> Waiting { get; init; }
}

/// <param name="ClientUrl">Null if this node does not know it.</param>
internal sealed record LeaderReply([property: JsonConverter(typeof(LabelConverter))] string Id, string Name, string? ClientUrl);

/// <summary>The values of <c>role</c>.</summary>
internal static class RoleNames
{
    public const string Waiting = "waiting";
    public const string Follower = "follower";
    public const string PreCandidate = "pre_candidate";
    public const string Candidate = "candidate";
    public const string Leader = "leader";
    public const string Learner = "learner";
}
