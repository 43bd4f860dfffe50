namespace Lutra.Raft.Membership;

/// <summary>The rules for every configuration, from disk, from a peer or in a proposal. Others are refused.</summary>
internal static class ConfigurationRules
{
    /// <returns>The violated rule as a clause; null if there is none.</returns>
    public static string? FindProblem(IReadOnlyList<Member> members, IReadOnlyCollection<NodeId> outgoingVoters)
    {
        if (members.Count > ConfigurationFormat.MembersMax)
            return $"{members.Count} members exceed the limit of {ConfigurationFormat.MembersMax}";

        var ids = new SortedSet<MemberId>();
        var nodes = new SortedSet<NodeId>();
        foreach (var member in members)
        {
            if (member.Id.Value == 0)
                return "a member has the id 0";
            if (!ids.Add(member.Id))
                return $"the member {member.Id} is listed twice";
            if (member.Node is { Value: 0 })
                return $"the member {member.Id} has the node id 0";
            if (member.Node is { } node && !nodes.Add(node))
                return $"the node {node} is listed twice";
            if (member.Role is not (MemberRole.Voter or MemberRole.Learner or MemberRole.Leaving))
                return $"the member {member.Id} has the unknown role {(byte)member.Role}";
            if (member.AutoPromote && member.Role != MemberRole.Learner)
                return $"the member {member.Id} is to be promoted, but is not a learner";
            if (member.Replaces is { } replaced && (!member.AutoPromote || replaced == member.Id || replaced.Value == 0))
                return $"the member {member.Id} replaces {replaced}, but is not to be promoted";
            if (!Array.TrueForAll([member.Label, member.PeerAddress, member.ClientAddress, member.Attributes], ConfigurationFormat.IsText))
                return $"the label or an address of the member {member.Id} is not valid Unicode or is longer than {ConfigurationFormat.TextBytesMax} bytes";
            if (member.Role == MemberRole.Leaving && (member.Node is not { } leaving || !outgoingVoters.Contains(leaving)))
                return $"the member {member.Id} is leaving, but is not an outgoing voter";
        }

        foreach (var voter in outgoingVoters)
        {
            if (!nodes.Contains(voter))
                return $"the outgoing voter {voter} is not a member";
        }

        return null;
    }
}
