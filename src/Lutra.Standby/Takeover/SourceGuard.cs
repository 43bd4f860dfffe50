using Lutra.Keyspace.Model;
using static Lutra.Standby.Takeover.TakeoverStep;

namespace Lutra.Standby.Takeover;

/// <summary>
/// What every node does about this cluster's alarms in the source, without input or output. It is safe with a stale state, because an abort
/// and a takeover are final. An instance checks one member once.
/// </summary>
internal sealed class SourceGuard(FollowState state)
{
    /// <summary>The member's last status; null until it has answered.</summary>
    public ReadStatus? Status { get; private set; }

    /// <summary>A member without a majority is taken to be frozen if it lists an alarm, because nothing can be disarmed there.</summary>
    public bool IsFrozen { get; private set; }

    /// <summary>Before a takeover: disarms the alarms of aborted ones, which a deposed leader may have raised late.</summary>
    public static IEnumerable<TakeoverStep> ClearAbandoned(FollowState state, IEnumerable<ulong> alarms) =>
        alarms.Where(state.HasAbandoned).Select(abandoned => new Disarm(abandoned));

    /// <summary>After a takeover: freezes the source unless it is frozen. Another cluster at its address is left alone.</summary>
    public IEnumerable<TakeoverStep> KeepFrozen()
    {
        var (status, write) = (new ReadStatus(), new TryWrite());
        yield return status;
        (Status, IsFrozen) = (status, status.Alarms.Count > 0);
        if (status.Cluster != state.SourceCluster)
            yield break;
        yield return write;
        IsFrozen = write.IsRefused;
        if (IsFrozen)
            yield break;

        // Only the first alarm has an effect. The new one has another id, so that a node which disarms the old ones late leaves it.
        var ineffective = status.Alarms.Where(state.Owns).ToArray();
        foreach (var fence in ineffective)
            yield return new Disarm(fence);
        yield return new Raise(ineffective.Select(fence => fence + 1).Append(state.Fence).Max());
        yield return write;
        if (!write.IsRefused)
            yield break;
        IsFrozen = true;
        yield return status;
        yield return new Log($"The former source was not frozen. It is now, at revision {status.Revision}.", IsWarning: true);
    }
}
