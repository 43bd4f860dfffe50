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
        while (!await status.WaitAsync(HasPostponedEnough, options.PostponedTime, ending).ConfigureAwait(false))
            postponements++;
        if (!await TryLeaveToOthersAsync(seen, yieldsToAll: postponements > 0, patience, ending).ConfigureAwait(false))
            await RequestAsync(seen, ignoresDoubt: postponements > 0, ending).ConfigureAwait(false);

        bool IsWanted(CopyStatus.Progress now) =>
            now is { Cursor: not null, HasUnsavedCommands: true } && (isTimed || policy.IsNeglected(now));

        bool IsOver(CopyStatus.Progress now) => now.HasSnapshotSince(seen) || policy.IsNeglected(now);

        bool HasPostponedEnough(CopyStatus.Progress now) => now.HasSnapshotSince(seen) || postponements >= policy.Postponements(now);
    }

    /// <summary>Waits for an invitation, and asks for that snapshot unless this copy is in doubt.</summary>
    public async Task FollowInvitationAsync(CancellationToken ending)
    {
        var seen = await status.WaitAsync(IsInvited, ending).ConfigureAwait(false);
        followedInvitation = seen.Standing.InvitedAt;
        if (!seen.Standing.IsMainWriter)
            await status.WaitAsync(now => now.HasSnapshotSince(seen), options.ResponseTime / 4, ending).ConfigureAwait(false);
        if (status.Current is var now && !now.HasSnapshotSince(seen) && status.DoubtOf(now) is null)
            await RequestAsync(seen, ignoresDoubt: false, ending).ConfigureAwait(false);
    }

    /// <summary>Invites the processes that have submitted more commands than this one, if there are any.</summary>
    /// <param name="yieldsToAll">Whether to invite the other writers too.</param>
    /// <returns>Whether a snapshot was requested or stored since <paramref name="seen"/>.</returns>
    public async Task<bool> TryLeaveToOthersAsync(
        CopyStatus.Progress seen, bool yieldsToAll, TimeSpan patience, CancellationToken cancellationToken)
    {
        var current = status.Current;
        if (current.HasSnapshotSince(seen))
            return true;
        if (current.Standing.IsMainWriter && !yieldsToAll)
            return false;
        var invitation = new LogNote(NoteKind.Invitation, yieldsToAll ? 0 : current.Standing.OwnCommands);
        await writer.WriteAsync(new(new(Note: invitation)), cancellationToken).ConfigureAwait(false);
        return await follower.WaitForOthersAsync(now => now.HasSnapshotSince(seen), patience, cancellationToken).ConfigureAwait(false);
    }

    public Task RequestAsync(CopyStatus.Progress seen, bool ignoresDoubt, CancellationToken cancellationToken) =>
        writer.WriteAsync(new(new(SnapshotAfter: seen.SnapshotPosition)) { IgnoresDoubt = ignoresDoubt }, cancellationToken);

    private bool IsInvited(CopyStatus.Progress now) =>
        now.Cursor is not null && now.Standing.InvitedAt > now.SnapshotPosition && now.Standing.InvitedAt != followedInvitation;
}
