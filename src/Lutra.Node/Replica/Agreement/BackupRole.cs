using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.Agreement;

/// <summary>What a node may do with its backup destination (docs/design/decisions/backup.md).</summary>
internal sealed record BackupRole
{
    /// <summary>The term in which this node writes the backup; null if it does not.</summary>
    public ulong? WriterTerm { get; init; }

    /// <summary>It writes only because better writers have stalled, so it may continue their log but not begin one.</summary>
    public bool IsStandIn { get; init; }

    /// <summary>This node and most others miss the cluster's backup, and the rest have stalled, so it may be begun anew.</summary>
    public bool IsLost { get; init; }

    /// <summary>The cluster has another destination or key than this node.</summary>
    public bool HasOtherTarget { get; init; }

    /// <summary>The cluster has another destination, key or retention than this node.</summary>
    public bool Differs { get; init; }

    /// <summary>It has the cluster's destination and key, and a majority has its retention.</summary>
    public bool MayDelete { get; init; }

    /// <summary>Another member that writes to the same target has found that the newest point cannot be restored.</summary>
    public bool IsBrokenElsewhere { get; init; }

    /// <summary>The role of the first of the members.</summary>
    /// <param name="members">This node, and the connected voters that have a backup.</param>
    /// <param name="unknown">The voters that may have a backup, but have not said which.</param>
    /// <param name="established">Where the cluster last had a restorable backup.</param>
    /// <param name="term">Null if nobody may write.</param>
    /// <param name="hasHeardAll">No connected voter is among the unknown ones.</param>
    public static BackupRole Of(IReadOnlyList<BackupMember> members, int unknown, BackupTarget? established, ulong? term, bool hasHeardAll)
    {
        var own = members[0];
        var target = OfMajority(member => member.Settings.Target) ?? established;
        var retention = OfMajority(member => member.Settings.RetentionMillis);
        var isEncrypted = target is { } chosen ? chosen.KeyId is not null : members.Any(member => member.Settings.Target.KeyId is not null);

        // The earlier backup goes on until the new one is restorable.
        var isWanted = own.Settings.Target == target || own.Settings.Target == established;

        // Without a member that has the wanted settings, any backup is better than none, except a readable one of encrypted data.
        var candidates = isWanted ? members.Where(member => member.Settings.Target == own.Settings.Target)
            : hasHeardAll && !members.Any(member => member.Settings.Target == target || member.Settings.Target == established)
                ? members.Where(member => member.Settings.Target.KeyId is not null || !isEncrypted)
            : [];

        // A member that does not find the backup leaves it to those that may. Stalled members may only be unable to read it.
        var isLost = candidates.All(member => member.Has(BackupActivity.FindsNothing | BackupActivity.Stalled))
            && 2 * candidates.Count(member => member.Has(BackupActivity.FindsNothing)) > candidates.Count();
        var ranked = candidates.Where(member => isLost || !member.Has(BackupActivity.FindsNothing))
            .OrderByDescending(member => member.Settings.Target == established ? BackupActivity.None : member.Start)
            .ThenByDescending(member => member.Settings.RetentionMillis == retention)
            .ThenByDescending(member => member.IsLeader)
            .ThenBy(member => member.Node)
            .ToList();
        var rank = ranked.IndexOf(own);
        var writes = rank == 0 || (rank > 0 && isWanted && ranked.Take(rank).All(member => member.Has(BackupActivity.Stalled)));
        var hasOtherTarget = target is not null && own.Settings.Target != target;
        return new BackupRole
        {
            WriterTerm = writes ? term : null,
            IsStandIn = writes && rank > 0,
            IsLost = isLost && own.Has(BackupActivity.FindsNothing),
            HasOtherTarget = hasOtherTarget,
            Differs = hasOtherTarget || (retention is not null && own.Settings.RetentionMillis != retention),
            MayDelete = own.Settings.Target == target && own.Settings.RetentionMillis == retention,
            IsBrokenElsewhere = members.Skip(1)
                .Any(other => other.Settings.Target == own.Settings.Target && other.Has(BackupActivity.Broken)),
        };

        T? OfMajority<T>(Func<BackupMember, T> setting)
            where T : struct =>
            members.GroupBy(setting).FirstOrDefault(same => 2 * same.Count() > members.Count + unknown)?.Key;
    }
}

/// <summary>A voter that has a backup.</summary>
internal sealed record BackupMember(NodeId Node, bool IsLeader, BackupSettings Settings, BackupActivity Activity)
{
    /// <summary>Higher for a member that is further with a backup that leaves no gap after the earlier one.</summary>
    public BackupActivity Start => Has(BackupActivity.HasBegun) ? BackupActivity.HasBegun : Activity & BackupActivity.HasStartingState;

    public bool Has(BackupActivity activity) => (Activity & activity) != 0;
}
