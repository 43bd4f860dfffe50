namespace Lutra.StateMachines;

/// <summary>
/// The timers for the notes by which copies compare their exceptions. A note normally travels with its writer's next batch of commands.
/// </summary>
internal sealed class ExceptionReports(LogFollower follower, BatchWriter writer, CopyStatus status, SnapshotPolicy policy)
{
    // Bounds both the extra writes and the time in which a kill loses a note.
    private static readonly TimeSpan ReportDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until a command of this process throws, and reports that if no batch follows soon.</summary>
    public async Task ReportOwnAsync(CancellationToken ending)
    {
        await status.WaitAsync(_ => follower.OwnExceptions.Oldest != 0, ending).ConfigureAwait(false);
        var oldest = follower.OwnExceptions.Oldest;
        await Task.Delay(ReportDelay, ending).ConfigureAwait(false);
        if (follower.OwnExceptions.Oldest == oldest)
            await FlushAsync(ending).ConfigureAwait(false);
    }

    /// <summary>Appends a batch without commands if this process has exceptions to report.</summary>
    public Task FlushAsync(CancellationToken cancellationToken) =>
        follower.OwnExceptions.Oldest == 0 ? Task.CompletedTask : writer.WriteNotesAsync(cancellationToken);

    /// <summary>Waits until another's command throws here, and puts the copy in doubt if its writer does not report on it.</summary>
    public async Task AwaitOthersAsync(CancellationToken ending)
    {
        var seen = await status.WaitAsync(IsAwaitingReport, ending).ConfigureAwait(false);
        var suspect = seen.Standing.Suspect!;
        var patience = policy.ResponseTime(seen.Cursor!.Head);
        if (!await follower.WaitForOthersAsync(now => now.Standing.Suspect != suspect, patience, ending).ConfigureAwait(false))
            status.GiveUpOn(suspect);
    }

    private bool IsAwaitingReport(CopyStatus.Progress now) =>
        now is { Cursor: not null, Standing.Suspect: not null } && status.DoubtOf(now) is null;
}
