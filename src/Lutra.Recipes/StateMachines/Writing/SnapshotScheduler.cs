using System.Diagnostics;
using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Writing;

/// <summary>
/// Gets a snapshot stored when time, size or an invitation calls for one. The senior asks for it. Any other copy invites the earlier
/// processes, and asks only if it turns out to be the senior.
/// </summary>
internal sealed class SnapshotScheduler(
    LogFollower follower, BatchWriter writer, NoteSender notes, CopyStatus status, SnapshotPolicy policy)
{
    private bool IsLeaving => status.State == CopyState.Leaving;

    /// <summary>Waits for unsaved commands, and returns once any process has asked for their snapshot.</summary>
    public async Task RequestWhenDueAsync(CancellationToken ending)
    {
        var seen = await status.WaitAsync(now => now.IsUnsaved(now.LastCommands.Any) && !IsLeaving, ending).ConfigureAwait(false);
        await WaitUntilDueAsync(seen, ending).ConfigureAwait(false);

        // An invitation may come from a host that is stopping.
        var responseTime = IsInvited(status.Current) ? policy.ResponseTime : policy.LongResponseTime;
        var dueSince = Stopwatch.GetTimestamp();
        while (!status.Current.HasSnapshotSince(seen) && !IsLeaving)
            await InviteOrRequestAsync(seen, responseTime, dueSince, ending).ConfigureAwait(false);
    }

    /// <summary>Invites the earlier processes, until there is a snapshot after <paramref name="seen"/> or this is the senior.</summary>
    /// <returns>Whether none of them is running, so that the snapshot is this copy's task.</returns>
    public async Task<bool> InviteAsync(CopyStatus.Progress seen, TimeSpan responseTime, CancellationToken cancellationToken)
    {
        if (!IsOver(status.Current))
            await notes.CallAsync(LogNote.Invitation, IsOver, responseTime, cancellationToken).ConfigureAwait(false);
        if (IsOver(status.Current) || status.State != CopyState.Junior)
            return status.State == CopyState.Senior;

        // A process that has answered may have to wait as long for those before it, and one that has just begun was not invited yet.
        // Those that begin later still do not count, or a stream of short programs would hold up a copy that only reads.
        var before = await notes.CallAsync(LogNote.Invitation, IsOver, responseTime, cancellationToken).ConfigureAwait(false);
        return status.State is CopyState.Senior or CopyState.Junior && !status.Seniority.HasEarlier(submittedBy: before);

        bool IsOver(CopyStatus.Progress now) => now.HasSnapshotSince(seen) || status.State == CopyState.Senior;
    }

    /// <summary>Asks for a snapshot that this copy stores, unless there is one since <paramref name="seen"/>.</summary>
    public async Task RequestAsync(CopyStatus.Progress seen, CancellationToken cancellationToken)
    {
        await ((Task)follower.FinishSavingAsync(cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!status.Current.HasSnapshotSince(seen))
            await writer.WriteAsync(new(SnapshotAfter: seen.SnapshotPosition), cancellationToken).ConfigureAwait(false);
    }

    private async Task InviteOrRequestAsync(
        CopyStatus.Progress seen, TimeSpan responseTime, long dueSince, CancellationToken cancellationToken)
    {
        var isOwnTask = await InviteAsync(seen, responseTime, cancellationToken).ConfigureAwait(false);
        if (isOwnTask || policy.IsOverdue(status.Current, Stopwatch.GetElapsedTime(dueSince)))
            await RequestAsync(seen, cancellationToken).ConfigureAwait(false);
    }

    private async Task WaitUntilDueAsync(CopyStatus.Progress seen, CancellationToken ending)
    {
        var head = seen.Cursor!.Head;

        // Without a command since the last request, that snapshot is being stored, unless its process has died.
        var savingTime = policy.SavingTime(head) + policy.LongResponseTime;
        await status.WaitAsync(now => IsOver(now) || now.HasChanged, savingTime, ending).ConfigureAwait(false);
        if (await status.WaitAsync(IsOver, policy.Interval(head), ending).ConfigureAwait(false))
            return;

        // The others wait half as long again, so that the senior normally needs no invitation.
        await status.WaitAsync(now => IsOver(now) || status.State == CopyState.Senior, policy.Interval(head) / 2, ending)
            .ConfigureAwait(false);

        bool IsOver(CopyStatus.Progress now) => now.HasSnapshotSince(seen) || IsInvited(now) || policy.IsDueBySize(now, status.State);
    }

    private bool IsInvited(CopyStatus.Progress now) => status.Seniority.InvitedAt > now.SnapshotPosition;
}
