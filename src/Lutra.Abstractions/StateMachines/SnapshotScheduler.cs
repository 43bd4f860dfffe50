namespace Lutra.StateMachines;

/// <summary>
/// Asks for the snapshots that time or another process calls for. Every copy keeps a timer, because the writers may be gone, but it
/// invites those that go before it and asks only if none of them responds.
/// </summary>
internal sealed class SnapshotScheduler(
    LogFollower follower, BatchWriter writer, CopyStatus status, SnapshotPolicy policy, StateMachineOptions options)
{
    // Nothing waits for a timed snapshot, so a writer that is paused gets more time than from a stopping host.
    private const int TimedResponseFactor = 3;

    private long followedInvitation;

    /// <summary>Waits for unsaved commands, and returns once any process has asked for their snapshot.</summary>
    public async Task RequestWhenDueAsync(CancellationToken ending)
    {
        var isTimed = options.SnapshotAfter != Timeout.InfiniteTimeSpan;
        var seen = await status.WaitAsync(IsWanted, ending).ConfigureAwait(false);
        var interval = policy.Interval(seen.Cursor!.Head);
        var patience = policy.ResponseTime(seen.Cursor.Head) * TimedResponseFactor;

        // Without a change since the last request, that snapshot is being stored, unless its process has died or was in doubt.
        await status.WaitAsync(IsOver, seen.HasChanged ? interval : interval + patience, ending).ConfigureAwait(false);
        if (!status.Current.Standing.IsMainWriter)
            await status.WaitAsync(IsOver, interval / 2, ending).ConfigureAwait(false);
        await status.SettleAsync(status.Current.CommandPosition, ending).ConfigureAwait(false);

        var postponements = 0;
        do
        {
            while (!await status.WaitAsync(HasPostponedEnough, options.PostponedTime, ending).ConfigureAwait(false))
                postponements++;
            if (await TryLeaveToOthersAsync(seen, isStopping: false, ending).ConfigureAwait(false))
                return;
        }
        while (!HasPostponedEnough(status.Current));
        await RequestAsync(seen, ignoresDoubt: postponements > 0, ending).ConfigureAwait(false);

        bool IsWanted(CopyStatus.Progress now) =>
            now is { Cursor: not null, HasUnsavedCommands: true } && (isTimed || policy.IsNeglected(now));

        bool IsOver(CopyStatus.Progress now) => now.HasSnapshotSince(seen) || policy.IsNeglected(now);

        bool HasPostponedEnough(CopyStatus.Progress now) => now.HasSnapshotSince(seen) || postponements >= policy.Postponements(now);
    }

    /// <summary>Waits for an invitation, and asks for that snapshot. A copy that is in doubt says so instead.</summary>
    public async Task FollowInvitationAsync(CancellationToken ending)
    {
        var seen = await status.WaitAsync(IsInvited, ending).ConfigureAwait(false);
        followedInvitation = seen.Standing.InvitedAt;
        if (!seen.Standing.IsMainWriter)
            await status.WaitAsync(now => now.HasSnapshotSince(seen), options.ResponseTime / 4, ending).ConfigureAwait(false);
        if (status.Current.HasSnapshotSince(seen) || status.Current.Standing.InvitedAt == 0)
            return;
        if (status.DoubtOf(status.Current) is null)
            await RequestAsync(seen, ignoresDoubt: false, ending).ConfigureAwait(false);
        else
            await writer.WriteNotesAsync(ending).ConfigureAwait(false);
    }

    /// <summary>
    /// Invites the writers as soon as this code accepts a command that they have refused, as a hotfix does. Its first own command of that
    /// kind puts them in doubt, and their earlier results must be in a snapshot by then.
    /// </summary>
    public async Task InviteBeforeServingAsync(CancellationToken ending)
    {
        var seen = await status.WaitAsync(now => now.Standing is { HasMissedException: true } or { Weight: > 0 }, ending)
            .ConfigureAwait(false);
        if (seen.Standing.Weight == 0)
            await InviteAsync(0, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Invites the writers that go before this copy, if there can be any.</summary>
    /// <returns>Whether a snapshot was requested or stored since <paramref name="seen"/>.</returns>
    public async Task<bool> TryLeaveToOthersAsync(CopyStatus.Progress seen, bool isStopping, CancellationToken cancellationToken)
    {
        var current = status.Current;
        if (current.HasSnapshotSince(seen))
            return true;
        if (policy.YieldsAbove(current, isStopping) is not { } weight)
            return false;
        await InviteAsync(weight, cancellationToken).ConfigureAwait(false);
        var patience = policy.ResponseTime(seen.Cursor!.Head) * (isStopping ? 1 : TimedResponseFactor);
        return await follower.WaitForOthersAsync(now => now.HasSnapshotSince(seen), patience, cancellationToken).ConfigureAwait(false);
    }

    public Task RequestAsync(CopyStatus.Progress seen, bool ignoresDoubt, CancellationToken cancellationToken) =>
        writer.WriteAsync(new(new(SnapshotAfter: seen.SnapshotPosition)) { IgnoresDoubt = ignoresDoubt }, cancellationToken);

    private Task InviteAsync(long aboveWeight, CancellationToken cancellationToken) =>
        writer.WriteAsync(new(new(Note: new(NoteKind.Invitation, aboveWeight))), cancellationToken);

    private bool IsInvited(CopyStatus.Progress now) =>
        now.Cursor is not null && now.Standing.InvitedAt > now.SnapshotPosition && now.Standing.InvitedAt != followedInvitation;
}
