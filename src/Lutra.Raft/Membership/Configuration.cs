using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Lutra.Raft.Membership;

namespace Lutra.Raft;

/// <summary>
/// The members of the cluster, in force as soon as the entry is appended. While <see cref="OutgoingVoters"/> is not empty, the
/// configuration is joint, and every decision needs a majority of the old and of the new voters (Raft paper, section 6).
/// </summary>
public sealed class Configuration
{
    /// <summary>No members: the configuration of a node without a cluster.</summary>
    public static readonly Configuration Empty = new([], []);

    public Configuration(IEnumerable<Member> members, IEnumerable<NodeId> outgoingVoters)
    {
        Members = [.. members.OrderBy(member => member.Id)];
        OutgoingVoters = [.. outgoingVoters];
        Voters = [.. Members.Where(member => member is { Role: MemberRole.Voter, Node: not null }).Select(member => member.Node!.Value)];
        Learners = [.. Members.Where(member => member is { Role: MemberRole.Learner, Node: not null }).Select(member => member.Node!.Value)];
    }

    /// <summary>All members, ordered by id.</summary>
    public ImmutableArray<Member> Members { get; }

    /// <summary>The voters of the old configuration; empty unless joint.</summary>
    public ImmutableSortedSet<NodeId> OutgoingVoters { get; }

    /// <summary>The voters of the new (or only) configuration that have a node.</summary>
    public ImmutableSortedSet<NodeId> Voters { get; }

    /// <summary>The learners that have a node.</summary>
    public ImmutableSortedSet<NodeId> Learners { get; }

    public bool IsJoint => !OutgoingVoters.IsEmpty;

    /// <summary>Whether <paramref name="node"/> is a voter of the old or the new configuration.</summary>
    public bool IsVoter(NodeId node) => Voters.Contains(node) || OutgoingVoters.Contains(node);

    /// <summary>The member with this node; null if there is none.</summary>
    public Member? MemberOf(NodeId node)
    {
        foreach (var member in Members)
        {
            if (member.Node == node)
                return member;
        }

        return null;
    }

    /// <summary>Encodes this configuration for entries, snapshots, manifests and offers of a state (docs/formats.md).</summary>
    public byte[] Encode() => ConfigurationFormat.Encode(this);

    /// <summary>Decodes the result of <see cref="Encode"/>.</summary>
    /// <exception cref="FormatException">The bytes are invalid or have an unknown version.</exception>
    public static Configuration Decode(ReadOnlySpan<byte> source) =>
        TryDecode(source, out var configuration, out var problem) ? configuration : throw new FormatException($"Invalid cluster configuration: {problem}.");

    /// <summary>
    /// Decodes the result of <see cref="Encode"/>. <paramref name="problem"/> describes what is wrong with invalid bytes.
    /// </summary>
    public static bool TryDecode(
        ReadOnlySpan<byte> source, [NotNullWhen(true)] out Configuration? configuration, [NotNullWhen(false)] out string? problem)
    {
        configuration = ConfigurationFormat.Decode(source, out problem);
        return configuration is not null;
    }
}
