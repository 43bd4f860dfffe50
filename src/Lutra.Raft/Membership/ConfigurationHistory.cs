namespace Lutra.Raft.Membership;

/// <summary>
/// The configurations that still matter: the last committed one and all later ones. The newest is in force, committed or not. If its entry
/// is truncated, the one before is in force again (Raft paper, section 6; pitfall M05).
/// </summary>
internal sealed class ConfigurationHistory
{
    // Far more than the changes during one request.
    private const int RememberedMax = 1024;

    // Ascending by index and never empty. The first one is committed, so it cannot be truncated.
    private readonly List<(LogIndex Index, Configuration Configuration)> known = [];

    // For each node that was a member since the index below: the last committed index at which it was. Uncommitted configurations are in
    // the list above, so a node that was a member only in a truncated entry does not count as a former member.
    private readonly SortedDictionary<NodeId, LogIndex> lastAt = [];
    private LogIndex remembersSince;

    public ConfigurationHistory(LogIndex index, Configuration committed)
    {
        known.Add((index, committed));
        remembersSince = index;
        Remember(index, committed);
    }

    /// <summary>The configuration in force.</summary>
    public Configuration Active => known[^1].Configuration;

    /// <summary>The index of its entry, or of the state that contained it.</summary>
    public LogIndex ActiveIndex => known[^1].Index;

    /// <summary>
    /// The newest configuration that is certainly committed. A leader appends one only after the one before was committed, so this holds
    /// for all but the last, also after a restart, when the commit index is behind.
    /// </summary>
    public (LogIndex Index, Configuration Configuration) Committed => known[Math.Max(known.Count - 2, 0)];

    public void Append(LogIndex index, Configuration configuration)
    {
        Invariant.Holds(index > ActiveIndex, "Configurations are appended in the order of the log.");
        known.Add((index, configuration));
    }

    /// <summary>
    /// Whether a node that is not a member now was one after <paramref name="index"/>. Also true if this process cannot know.
    /// </summary>
    public bool MayHaveBeenMemberSince(NodeId node, LogIndex index) => index < remembersSince || LastAt(node) > index;

    /// <summary>Whether this process has seen the node as a member, in an entry that was not truncated.</summary>
    public bool WasSeenAsMember(NodeId node) => LastAt(node) is not null;

    /// <summary>The log was truncated from <paramref name="first"/> on. Returns whether another configuration is in force now.</summary>
    public bool TruncateFrom(LogIndex first)
    {
        var count = known.Count;
        while (known.Count > 1 && known[^1].Index >= first)
            known.RemoveAt(known.Count - 1);
        return known.Count != count;
    }

    /// <summary>Everything up to <paramref name="commit"/> is committed, so older configurations cannot return.</summary>
    public void Commit(LogIndex commit)
    {
        while (known.Count > 1 && known[1].Index <= commit)
        {
            Remember(known[1].Index, known[0].Configuration);
            known.RemoveAt(0);
            Remember(known[0].Index, known[0].Configuration);
        }
    }

    /// <summary>
    /// A state at <paramref name="index"/> replaces the log up to there, including its configurations (pitfall M06). With <paramref
    /// name="keepSuffix"/> later entries stay, with their configurations.
    /// </summary>
    public void InstallSnapshot(LogIndex index, Configuration configuration, bool keepSuffix)
    {
        // A log that has the position of the state was committed up to there. Entries of another log may never have been committed.
        if (keepSuffix)
            Commit(index);
        known.RemoveAll(one => !keepSuffix || one.Index <= index);
        known.Insert(0, (index, configuration));
        remembersSince = index > remembersSince ? index : remembersSince;
        Remember(index, configuration);
    }

    /// <summary>
    /// Whether <paramref name="node"/> is a voter in any configuration that may be in force elsewhere: the newest one, or one whose
    /// successors are not known to be committed (pitfall M08).
    /// </summary>
    public bool MayBeVoter(NodeId node)
    {
        foreach (var (_, configuration) in known)
        {
            if (configuration.IsVoter(node))
                return true;
        }

        return false;
    }

    /// <summary>Null if it was never a member.</summary>
    private LogIndex? LastAt(NodeId node)
    {
        for (var at = known.Count - 1; at >= 0; at--)
        {
            if (known[at].Configuration.MemberOf(node) is not null)
                return known[Math.Min(at + 1, known.Count - 1)].Index;
        }

        return lastAt.TryGetValue(node, out var last) ? last : null;
    }

    private void Remember(LogIndex index, Configuration configuration)
    {
        if (lastAt.Count > RememberedMax)
        {
            lastAt.Clear();
            remembersSince = index;
        }

        foreach (var member in configuration.Members)
        {
            if (member.Node is { } node)
                lastAt[node] = index;
        }
    }
}
