using Lutra.Keyspace.Model;
using Lutra.Standby.Takeover;

namespace Lutra.Standby;

/// <summary>Performs the steps of the leader's <see cref="TakeoverPlan"/>.</summary>
internal sealed class SourceFence(SourceLink link, Mirrors mirrors)
{
    private readonly FollowContext context = link.Context;
    private readonly TakeoverPlan plan = new(link.Session, () => link.Context.State);

    /// <summary>Returns once the cluster has taken over.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (; context.State is { IsReadOnly: true } state; await Task.Delay(FollowContext.PollInterval, stop))
        {
            try
            {
                await PerformAsync(plan.Advance(), stop);
            }
            catch (LutraException refused) when (refused.Error == LutraError.ChangeRefused && context.State.Phase != state.Phase)
            {
                // The operator has aborted or forced the takeover.
            }
            catch (LutraException refused) when (refused.Error == LutraError.ReadOnly && state.Phase == FollowPhase.Freezing)
            {
                await GiveUpAsync("The source is itself a standby, so its own source would stay writable.", stop);
            }
        }
    }

    /// <inheritdoc cref="TakeoverPlan.GiveUp(string)"/>
    public Task GiveUpAsync(string reason, CancellationToken stop) => PerformAsync(plan.GiveUp(reason), stop);

    private async Task PerformAsync(IEnumerable<TakeoverStep> steps, CancellationToken stop)
    {
        foreach (var step in steps)
        {
            switch (step)
            {
                case TakeoverStep.Prepare:
                    await mirrors.HashTurn.WaitAsync(stop);
                    mirrors.HashTurn.Release();
                    await mirrors.Leases.RefreshAsync(stop);
                    await mirrors.Accounts.RefreshAsync(stop);
                    break;
                case TakeoverStep.CatchUp position:
                    position.Revision = await link.CatchUpAsync(stop);
                    break;
                case TakeoverStep.CopyRest rest:
                    var accounts = mirrors.Accounts.DifferAsync(stop);
                    await Task.WhenAll(mirrors.Leases.RefreshBrieflyAsync(stop), mirrors.Compaction.SyncAsync(stop), accounts);
                    rest.AccountsDiffer = await accounts;
                    break;
                default:
                    await SourceSteps.PerformAsync(context, link.Member, [step], stop);
                    break;
            }
        }
    }
}
