using System.Diagnostics;
using Lutra.Cli.Input;

namespace Lutra.Cli.Jobs.Rollouts;

/// <summary>The right to restart a program with new settings.</summary>
/// <param name="Previous">The settings of the running program.</param>
/// <param name="PreviousUntil">The last revision that has those settings.</param>
/// <param name="Undo">As in <see cref="RolloutFailure"/>.</param>
internal sealed record Turn(HeldLease Lease, SettingsVersion Settings, SettingsVersion Previous, long PreviousUntil, long[] Undo)
{
    /// <summary>Set if the change has failed already, so that the program need not be restarted.</summary>
    public RolloutFailure? KnownFailure { get; init; }

    public RolloutFailure FailureOn(string replica, string reason) => new(replica, reason, Settings.Revision, Undo);
}

/// <summary>Waits for the rollout's lock, and does all that needs the store before a program is stopped.</summary>
internal sealed class TurnQueue(
    RolloutStore store, SettingsHistory history, ChangeFinder finder, Registration registration, TimeSpan readyTimeout)
{
    private const int InterruptionsMax = 2;
    private const string InterruptedReason =
        "Replicas were repeatedly stopped or killed while they tried it. Look for a failed liveness probe or a lack of memory.";

    /// <summary>Returns null if there is no change to try. The caller must release the lease of the turn.</summary>
    public async Task<Turn?> NextAsync(ProgramRun program, CancellationToken cancellationToken)
    {
        long? request = null;
        Stopwatch? givingWay = null;
        var name = TextFormat.ToBytes(registration.Report.Name);
        while (await finder.FindAsync(program, cancellationToken) is not null)
        {
            var entry = await QueueEntry.TakeAsync(store.Client, store.LockName, name, RolloutStore.Hold, cancellationToken);
            Turn? turn = null;
            try
            {
                await entry.TryHoldAsync(CancellationToken.None, cancellationToken);
                if (!program.IsReady || !await MustGiveWayAsync())
                    return turn = await PrepareAsync(program, entry.Lease, cancellationToken);
            }
            finally
            {
                if (turn is null)
                    await RolloutStore.ReleaseAsync(entry.Lease);
            }

            await Task.Delay(RolloutStore.RetryDelay, cancellationToken);
        }

        return null;

        // The only replica that serves goes last. It asks for new reports, because the others may not have seen the change yet.
        async Task<bool> MustGiveWayAsync()
        {
            var others = await registration.ReadOthersAsync(cancellationToken);
            if (others.Count == 0 || others.Any(other => other.Serving))
                return false;
            request ??= await store.RequestReportsAsync(cancellationToken);

            // Replicas in a crash loop are always starting, and this change may be their cure.
            var mayBecomeReady = (givingWay ??= Stopwatch.StartNew()).Elapsed < readyTimeout;
            return others.Any(other =>
                other.State == ReplicaReport.Starting ? mayBecomeReady : !other.IsSettled() || other.Answers < request);
        }
    }

    private async Task<Turn?> PrepareAsync(ProgramRun program, HeldLease lease, CancellationToken cancellationToken)
    {
        // While this replica waited, the change may have failed on another, or been followed by a second one.
        if (await finder.FindAsync(program, cancellationToken) is not { } change)
            return null;
        var (revisions, previousUntil) = await history.ChangesAsync(program.Settings, change.Settings, cancellationToken);

        // The recorded revision may be months old and compacted, whereas the one just before the change is readable.
        if (program.IsReady)
            await store.RecordGoodAsync(previousUntil, cancellationToken);
        var isProven = revisions.LastOrDefault(change.Settings.Revision) <= change.State.Good;
        if (revisions.Count > SettingsHistory.ChangesMax)
            revisions.Clear();
        else if (!isProven)
            revisions.RemoveAll(accepted => accepted <= change.State.Good);

        var turn = new Turn(lease, change.Settings, program.Settings, previousUntil, [.. revisions.OrderDescending()]);
        if (change.Settings.Fault is { } fault)
            return turn with { KnownFailure = turn.FailureOn(registration.Report.Name, fault.Message) };

        // A redeployment may interrupt the turn of every replica, but only harmful settings also end the replacements.
        return change.PrecedesReplica && !isProven ? await CountAttemptAsync(turn, change.State.Attempts, cancellationToken) : turn;
    }

    // A replica that dies with its program leaves no verdict, so the attempt is recorded beforehand.
    private async Task<Turn> CountAttemptAsync(Turn turn, Attempt[] earlier, CancellationToken cancellationToken)
    {
        List<Attempt> interrupted = [];
        foreach (var attempt in earlier.Where(attempt => attempt.Id != registration.Id))
        {
            if (turn.Settings.IsSameAs(await history.ReadAsync(attempt.Revision, cancellationToken)))
                interrupted.Add(attempt);
        }

        if (interrupted.Count >= InterruptionsMax)
            return turn with { KnownFailure = turn.FailureOn(interrupted[^1].Replica, InterruptedReason) };
        var own = new Attempt(registration.Id, registration.Report.Name, turn.Settings.Revision);
        await store.RecordAttemptsAsync([.. interrupted, own], cancellationToken);
        return turn;
    }
}
