using Lutra.Raft.Quorum;

namespace Lutra.Raft.Membership;

/// <summary>Changes a configuration: in one step if the voters stay the same, otherwise with a joint configuration in between.</summary>
internal static class ConfigurationChange
{
    /// <summary>The first configuration to append for a change from <paramref name="current"/> to <paramref name="target"/>.</summary>
    public static Configuration FirstStep(Configuration current, Configuration target)
    {
        Invariant.Holds(!current.IsJoint, "A change starts from a configuration that is not joint.");
        if (target.Voters.SetEquals(current.Voters))
            return target;
        var members = new List<Member>(target.Members);
        foreach (var member in current.Members)
        {
            // A voter that becomes a learner already has its new role. It still counts as one of the old voters.
            if (member is { Role: MemberRole.Voter, Node: { } node } && !members.Exists(one => one.Node == node))
                members.Add(member with { Role = MemberRole.Leaving });
        }

        return new Configuration(members, current.Voters);
    }

    /// <summary>The configuration that follows a joint one once that is committed.</summary>
    public static Configuration LeaveJoint(Configuration joint)
    {
        Invariant.Holds(joint.IsJoint, "Cannot leave a configuration that is not joint.");
        var members = new List<Member>(joint.Members.Length);
        foreach (var member in joint.Members)
        {
            if (member.Role != MemberRole.Leaving)
                members.Add(member);
        }

        return new Configuration(members, []);
    }

    /// <summary>
    /// The reason why <paramref name="target"/> cannot follow <paramref name="current"/> (pitfalls M10, M11, M13), as a clause; null if it
    /// can.
    /// </summary>
    /// <param name="isCaughtUp">Whether a node was heard recently and has confirmed almost the whole log.</param>
    /// <param name="isLive">Whether a node was heard within the last election timeout.</param>
    public static string? FindProblem(Configuration current, IReadOnlyList<Member> target, Func<NodeId, bool> isCaughtUp, Func<NodeId, bool> isLive)
    {
        if (ConfigurationRules.FindProblem(target, []) is { } broken)
            return broken;
        var addresses = new SortedSet<string>(StringComparer.Ordinal);
        var voters = 0;
        var liveVoters = 0;
        foreach (var member in target)
        {
            if (member.PeerAddress.Length > 0 && !addresses.Add(member.PeerAddress))
                return $"the address {member.PeerAddress} is listed twice";
            if (RebindProblem(current, member) is { } rebind)
                return rebind;
            if (member.Role != MemberRole.Voter)
                continue;
            if (member.Node is not { } node)
                return $"the member {member.Id} has never connected: it must be a learner before it votes";
            if (!current.Voters.Contains(node) && !current.Learners.Contains(node))
                return $"the node {node} must be a learner before it votes";
            if (!current.Voters.Contains(node) && !isCaughtUp(node))
                return $"the learner {node} has not caught up with the log";
            voters++;
            liveVoters += isLive(node) ? 1 : 0;
        }

        if (voters == 0)
            return "no voter would be left";
        return liveVoters < Majority.Of(voters) ? $"only {liveVoters} of its {voters} voters are reachable, which is not a majority" : null;
    }

    private static string? RebindProblem(Configuration current, Member member)
    {
        foreach (var known in current.Members)
        {
            if (known.Id == member.Id && known.Node is { } bound && member.Node != bound)
                return $"the member {member.Id} is permanently bound to the node {bound}";
            if (known.Id != member.Id && known.Node is { } taken && member.Node == taken)
                return $"the node {taken} is bound to the member {known.Id}";
        }

        return null;
    }
}
