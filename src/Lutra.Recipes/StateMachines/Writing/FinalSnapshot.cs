using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Writing;

/// <summary>
/// Gets the commands that a stopping copy has applied into a snapshot, so that its successor does not apply them with other code. It also
/// waits for a snapshot of another process, which may need this host's node for its majority.
/// </summary>
internal sealed class FinalSnapshot(
    StoredMachine stored, LogFollower follower, SnapshotScheduler scheduler, NoteSender notes, SnapshotPolicy policy, CopyStatus status)
{
    private static readonly TimeSpan DrainPause = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan TotalTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Whether it timed out, so that disposing the copy must not wait either.</summary>
    public bool IsOutOfTime { get; private set; }

    public bool HasBegun { get; private set; }

    /// <summary>Returns within a bounded time, and reports a failure as a warning.</summary>
    public async Task TakeAsync(CancellationToken cancellationToken)
    {
        HasBegun = true;
        var failure = await TryTakeAsync(cancellationToken).ConfigureAwait(false);
        IsOutOfTime = cancellationToken.IsCancellationRequested || failure is OperationCanceledException;

        // A process that may only read leaves snapshots to the others.
        if (status.Current.HasUnsavedCommands && failure is not (null or LutraException { Error: LutraError.Denied }))
        {
            var reason = failure is OperationCanceledException ? "The store or this copy did not respond in time." : failure.Message;
            status.Note($"stops without a snapshot, so the next process may apply its last commands again. {reason}");
        }

        // An embedded node has stopped by the time that the copy is disposed.
        if (!IsOutOfTime)
            await notes.LeaveAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Takes a snapshot if the host's requests are slow to end, and another whenever they have submitted more commands. An open stream
    /// uses up the host's whole timeout, and a supervisor may kill the process before that.
    /// </summary>
    public async Task TakeWhileDrainingAsync(CancellationToken drained)
    {
        await Task.Delay(DrainPause, drained).ConfigureAwait(false);
        while (true)
        {
            await TryTakeAsync(drained).ConfigureAwait(false);
            var seen = await status.WaitAsync(now => now.HasOwnCommands, drained).ConfigureAwait(false);
            await Task.Delay(policy.SavingTime(seen.Cursor!.Head), drained).ConfigureAwait(false);
        }
    }

    /// <returns>Why the commands are in no snapshot; null if they are, or if the copy is not running.</returns>
    private async Task<Exception?> TryTakeAsync(CancellationToken cancellationToken)
    {
        if (status.Current is { Loads: 0 } or { Failure: not null })
            return null;
        using var untraced = StoreDiagnostics.Suppress();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(TotalTimeout);
        var watching = CancelOnStallAsync(limit);
        try
        {
            await CoverCommandsAsync(limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
        finally
        {
            await limit.CancelAsync().ConfigureAwait(false);
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CoverCommandsAsync(CancellationToken limit)
    {
        var needed = await follower.ReadAsync(_ => status.Current.LastCommands.Any, limit).ConfigureAwait(false);
        for (var hasWaited = false; ; hasWaited = true)
        {
            limit.ThrowIfCancellationRequested();
            var seen = await status.LoadedAsync(limit).ConfigureAwait(false);
            var head = seen.Cursor!.Head;
            if (head.Position >= needed)
                return;

            // The process that has already asked for a snapshot gets some time to store it, but it may have died.
            if (hasWaited || seen.SnapshotPosition < needed)
                await RequestAsync(seen, limit).ConfigureAwait(false);
            await status.WaitAsync(now => now.Cursor?.Head != head, policy.SavingTime(head), limit).ConfigureAwait(false);
        }
    }

    private async Task RequestAsync(CopyStatus.Progress seen, CancellationToken limit)
    {
        var isOwnTask = await scheduler.InviteAsync(seen, policy.ResponseTime, limit).ConfigureAwait(false);
        var now = await status.LoadedAsync(limit).ConfigureAwait(false);
        if (now.HasSnapshotSince(seen))
            return;
        if (Objection(now, isOwnTask) is { } objection)
            throw new StateMachineException(objection);
        await scheduler.RequestAsync(seen, limit).ConfigureAwait(false);
        await follower.FinishSavingAsync(limit).ConfigureAwait(false);
    }

    /// <returns>Why this copy must not store the snapshot; null if it may.</returns>
    private string? Objection(CopyStatus.Progress now, bool isOwnTask)
    {
        if (status.Seniority.Doubt is { } doubt)
            return doubt.Describe().Message;
        if (now.IsUnsaved(now.LastCommands.OfOlderRelease))
            return "A process with Lutra 0.8.0 or earlier has submitted some, and may still be running.";
        if (now.IsUnsaved(now.LastCommands.Replayed) && !status.Seniority.HasSubmitted)
            return "This copy has submitted none of them, and has itself replayed them.";
        return isOwnTask ? null : "An earlier process is running, and has not stored one yet.";
    }

    // The last hosts of an embedded cluster have no majority. They wait for an election only if they have something to save.
    private async Task CancelOnStallAsync(CancellationTokenSource limit)
    {
        var (probe, silence) = (stored.ReadTailAsync(limit.Token).AsTask(), TimeSpan.Zero);
        while (status.ApplyTime < StallTimeout && silence < (status.Current.HasUnsavedCommands ? StallTimeout : 2 * ProbeInterval))
        {
            await Task.Delay(ProbeInterval, limit.Token).ConfigureAwait(false);
            silence += ProbeInterval;
            if (!probe.IsCompleted)
                continue;
            if (probe.Exception is null)
                silence = TimeSpan.Zero;
            probe = stored.ReadTailAsync(limit.Token).AsTask();
        }

        await limit.CancelAsync().ConfigureAwait(false);
    }
}
