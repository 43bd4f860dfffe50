using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Writing;

/// <summary>
/// Appends the batches without commands. Every batch states its writer's rank and reports its exceptions, so a busy process needs few.
/// </summary>
internal sealed class NoteSender(LogFollower follower, BatchWriter writer, CopyStatus status, SnapshotPolicy policy)
{
    // Bounds both the extra writes and the time in which a kill loses a note.
    private static readonly TimeSpan UrgentDelay = TimeSpan.FromMilliseconds(250);

    // A program that exits at once needs no roll call.
    private static readonly TimeSpan RollCallDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeavingTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Waits until this process has something to tell, and tells it unless another batch follows in time.</summary>
    public async Task ReportAsync(CancellationToken ending)
    {
        var seen = await status.WaitAsync(now => IsUrgent(now) || HasUnreportedCommands(now), ending).ConfigureAwait(false);
        var last = follower.OwnBatch;
        if (IsUrgent(seen))
            await Task.Delay(UrgentDelay, ending).ConfigureAwait(false);
        else if (await status.WaitAsync(now => IsUrgent(now) || !now.HasOwnCommands, policy.QuietTime, ending).ConfigureAwait(false))
            return;
        if (follower.OwnBatch == last)
            await writer.WriteAsync(default, ending).ConfigureAwait(false);
    }

    /// <summary>Finds the earlier processes ahead of time, so that a lone host need not wait for them when it stops.</summary>
    public async Task CallRollAsync(CancellationToken ending)
    {
        await status.WaitAsync(_ => status.State == CopyState.Junior && status.Seniority.NeedsRollCall, ending).ConfigureAwait(false);
        await Task.Delay(RollCallDelay, ending).ConfigureAwait(false);
        await CallAsync(LogNote.RollCall, _ => !status.Seniority.NeedsRollCall, policy.LongResponseTime, ending).ConfigureAwait(false);
    }

    /// <summary>Calls the earlier processes. Unless the call is over before the time, those that have not answered count as gone.</summary>
    /// <returns>A revision just before the call.</returns>
    public async Task<Revision> CallAsync(
        LogNote call, Func<CopyStatus.Progress, bool> isOver, TimeSpan time, CancellationToken cancellationToken)
    {
        var before = (await status.LoadedAsync(cancellationToken).ConfigureAwait(false)).Cursor!.Revision;
        await writer.WriteAsync(new(Note: call), cancellationToken).ConfigureAwait(false);
        if (!await follower.WaitForOthersAsync(isOver, time, cancellationToken).ConfigureAwait(false))
            status.Seniority.ForgetSilent(call.Kind, before);
        status.WakeWaiters();
        return before;
    }

    /// <summary>Tells the later processes not to wait for this one. If that fails, they find out by a call.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        var isExpected = status.Seniority.HasSubmitted && status.State is CopyState.Senior or CopyState.Junior or CopyState.InDoubt;
        status.Seniority.Leave();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(LeavingTimeout);
        if (isExpected)
            await writer.WriteAsync(default, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private bool IsUrgent(CopyStatus.Progress now) =>
        now.Cursor is not null && (follower.OwnExceptions.HasUnreported || status.Seniority.OwesAnswer);

    private bool HasUnreportedCommands(CopyStatus.Progress now) => now.HasOwnCommands && follower.OwnBatch is { HasCommands: true };
}
