using Lutra.Keyspace.Following;
using AlarmAction = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Cli.Following;

/// <summary>
/// Carries out the phases of a takeover. The source is frozen with the alarm CORRUPT, the only one that also stops deletions and the expiry
/// of leases. Every step can be repeated, and is in the log before it is sent to the source.
/// </summary>
internal sealed class SourceFence(SourceLink link, Mirrors mirrors)
{
    public const string ForeignAlarm =
        "The source has an alarm CORRUPT that this cluster did not raise: it is damaged, or another one has taken over.";

    private readonly FollowContext context = link.Context;

    public static bool ListsAlarm(Pb.StatusResponse status) =>
        status.Errors.Any(error => error.Contains("CORRUPT", StringComparison.Ordinal));

    /// <summary>Returns once the cluster has taken over.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (context.State is { IsReadOnly: true } state)
        {
            try
            {
                await (state.Phase switch
                {
                    FollowPhase.Freezing => FreezeAsync(state.Fence, stop),
                    FollowPhase.Thawing => ThawAsync(state.Fence, stop),
                    _ => Task.Delay(FollowContext.PollInterval, stop),
                });
            }
            catch (LutraException refused) when (refused.Error == LutraError.ChangeRefused && context.State.Phase != state.Phase)
            {
                // The operator has aborted or forced the takeover.
            }
        }
    }

    /// <summary>Ends a takeover that is under way, and lets the source accept writes again.</summary>
    public async Task GiveUpAsync(string reason, CancellationToken stop)
    {
        if (context.State is { Phase: FollowPhase.Freezing } freezing)
        {
            await context.WriteAsync(new GiveUpCommand(link.Session, freezing.Fence, reason), stop);
            context.Warn($"The takeover was given up. {reason}");
        }

        if (context.State is { Phase: FollowPhase.Thawing } thawing)
            await ThawAsync(thawing.Fence, stop);
    }

    /// <summary>Disarms the alarms of aborted takeovers, which a deposed leader may have raised late.</summary>
    /// <returns>Whether the source has an alarm of somebody else.</returns>
    public async Task<bool> ClearAbandonedAsync(CancellationToken stop)
    {
        var alarms = await link.Member.CorruptAlarmAsync(AlarmAction.Get, member: 0, stop);
        var state = context.State;
        foreach (var abandoned in alarms.Where(state.HasAbandoned))
            await link.Member.CorruptAlarmAsync(AlarmAction.Deactivate, abandoned, stop);
        return !alarms.All(state.Owns);
    }

    private async Task FreezeAsync(ulong fence, CancellationToken stop)
    {
        // All that takes long is done while the source still accepts writes.
        await mirrors.Accounts.RefreshAsync(stop);
        await mirrors.Leases.RefreshAsync(stop);
        await link.CatchUpAsync(stop);
        if (context.State is not { Phase: FollowPhase.Freezing } state || state.Fence != fence)
            return;
        context.Inform($"Freezing {context.Settings.Source}.");
        await link.Member.CorruptAlarmAsync(AlarmAction.Activate, fence, stop);
        var final = await link.CatchUpAsync(stop);
        await Task.WhenAll(mirrors.Leases.RefreshBrieflyAsync(stop), mirrors.Compaction.SyncAsync(stop), mirrors.Accounts.SyncAsync(stop));

        // Of two followers that take over at once, at least one sees the alarm of the other.
        var alarms = await link.Member.CorruptAlarmAsync(AlarmAction.Get, member: 0, stop);
        if (!alarms.All(state.Owns))
        {
            await GiveUpAsync(ForeignAlarm, stop);
        }
        else if (alarms.Contains(fence) && !await link.Member.IsFrozenAsync(stop))
        {
            await GiveUpAsync("The source accepts changes despite the alarm CORRUPT, probably because of an alarm NOSPACE.", stop);
        }
        else if (alarms.Contains(fence) && await link.RevisionAsync(stop) == final)
        {
            // The session ends as soon as the cluster has taken over, so the line comes first.
            context.Inform($"The source is frozen at revision {final}. Taking over.");
            await context.WriteAsync(new PromoteCommand(link.Session, fence, final), stop);
        }
    }

    private async Task ThawAsync(ulong fence, CancellationToken stop)
    {
        await link.Member.CorruptAlarmAsync(AlarmAction.Deactivate, fence, stop);
        await context.WriteAsync(new ThawedCommand(link.Session, fence), stop);
        context.Inform("The takeover is aborted, and its alarm in the source is disarmed.");
    }
}
