using System.Diagnostics;
using System.Text;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Locks;

namespace Lutra.Settings.Rollouts.Turns;

/// <summary>The right to restart a program with new settings.</summary>
/// <param name="Previous">The settings of the running program.</param>
/// <param name="PreviousUntil">The last revision that has those settings.</param>
/// <param name="Undo">As in <see cref="RolloutFailure"/>.</param>
internal sealed record Turn(SettingsVersion Settings, SettingsVersion Previous, long PreviousUntil, long[] Undo)
{
    /// <summary>The lease of the lock. A replica whose program does not run needs none.</summary>
    public HeldLease? Lease { get; init; }

    /// <inheritdoc cref="PendingChange.IsRecovery"/>
    public bool IsRecovery { get; init; }

    /// <summary>Set if the change has failed already, so that the program need not be restarted.</summary>
    public RolloutFailure? KnownFailure { get; init; }

    public RolloutFailure FailureOn(string replica, string reason) => new(replica, reason, Settings.Revision, Undo);
}

/// <summary>
/// Keeps the rule of a rollout: a replica that serves stops only when the others have been serving for a while, and one that serves
/// nothing goes first. It also does all that needs the store before a program is stopped.
/// </summary>
internal sealed class TurnQueue(
    RolloutStore store, SettingsHistory history, ReplicaReview review, Registration registration, RolloutOptions options, IReplicaHost host)
{
    private const int InterruptionsMax = 2;
    private const string InterruptedReason =
        "Replicas were repeatedly stopped or killed while they tried it. Look for a failed liveness probe or a lack of memory.";

    /// <summary>Returns null if there is no change to try. The caller must release the lease of the turn.</summary>
    /// <param name="attempts">Those of a caller that tries again after a failure.</param>
    public async Task<Turn?> NextAsync(IReplicaProgram program, Attempts? attempts, CancellationToken cancellationToken)
    {
        var hold = RolloutStore.Hold with { Attempts = attempts };
        var name = Encoding.UTF8.GetBytes(registration.Report.Name);
        while (await review.RunAsync(program, cancellationToken) is { } change)
        {
            if (program.HasExited && !program.IsReady)
                return await PrepareAsync(change, program.Settings, isServing: false, cancellationToken);
            var entry = await QueueEntry.TakeAsync(store.Client, store.LockName, name, hold, cancellationToken);
            Turn? turn = null;
            try
            {
                await entry.TryHoldAsync(CancellationToken.None, cancellationToken);
                if (await WaitForOthersAsync(program, entry.Lease, cancellationToken) is not { } due)
                    continue;
                var prepared = await PrepareAsync(due, program.Settings, program.IsReady, cancellationToken);

                // However short the turn is, the next replica must not find a report from before it.
                registration.Report = registration.Report with { State = ReplicaReport.Restarting, Serving = false };
                await registration.PublishAsync(cancellationToken);
                return turn = prepared with { Lease = entry.Lease };
            }
            finally
            {
                if (turn is null)
                    await RolloutStore.ReleaseAsync(entry.Lease);
            }
        }

        return null;
    }

    /// <summary>The turn of a replica that has not started its program yet, or null if it should start with the good settings.</summary>
    public async Task<Turn?> FirstAsync(PendingChange change, SettingsVersion good, CancellationToken cancellationToken)
    {
        try
        {
            return await PrepareAsync(change, good, isServing: false, cancellationToken) is { KnownFailure: null } turn ? turn : null;
        }
        catch (LutraException failure)
        {
            host.Warn($"The current settings cannot be tried for now. {failure.Message}");
            return null;
        }
    }

    // Returns null to give up the lock. While this replica waits, the change may fail on another, or be followed by a second one.
    private async Task<PendingChange?> WaitForOthersAsync(IReplicaProgram program, HeldLease lease, CancellationToken cancellationToken)
    {
        var sinceHold = Stopwatch.StartNew();
        while (!lease.Lost.IsCancellationRequested)
        {
            // A replica records that it is down before it withdraws its report, so the reports are read first.
            var others = await registration.ReadOthersAsync(cancellationToken);
            var change = await review.RunAsync(program, cancellationToken);
            if (change is null || !program.IsReady || change.Settings.Fault is not null)
                return change;
            if (change.State.Down is not null || others.Any(other => other.IsOutOfService()))
                sinceHold.Restart();
            else if (others.All(other => HasHadTime(other, sinceHold.Elapsed)))
                return change;
            await Task.Delay(RolloutStore.RetryDelay, cancellationToken);
            if (others.Any(other => other is { State: ReplicaReport.Waiting, Serving: false }))
                break;
        }

        return null;
    }

    // The wait is bounded, because in a large service some replica is always new.
    private bool HasHadTime(ReplicaReport other, TimeSpan waited) =>
        (other.Serving && (other.Steady ?? waited >= options.MinServing)) || waited >= options.ReadyTimeout + options.MinServing;

    private async Task<Turn> PrepareAsync(
        PendingChange change, SettingsVersion previous, bool isServing, CancellationToken cancellationToken)
    {
        if (change.IsRecovery)
            return new Turn(change.Settings, previous, change.State.Good, []) { IsRecovery = true };

        // Settings from the file have no place in the history, so the last good ones stand in for them.
        var from = previous.IsFromFile && change.State.Good > 0 ? await history.ReadAsync(change.State.Good, cancellationToken) : previous;
        var (revisions, previousUntil) = from.IsFromFile ? ([], 0) : await history.ChangesAsync(from, change.Settings, cancellationToken);

        // The recorded revision may be months old and compacted, whereas the one just before the change is readable.
        if (isServing && !previous.IsFromFile)
            await store.RecordGoodAsync(previousUntil, cancellationToken);
        var isProven = revisions.LastOrDefault(change.Settings.Revision) <= change.State.Good;
        if (revisions.Count > SettingsHistory.ChangesMax)
            revisions.Clear();
        else if (!isProven)
            revisions.RemoveAll(accepted => accepted <= change.State.Good);

        var turn = new Turn(change.Settings, previous, previousUntil, [.. revisions.OrderDescending()]);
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

        // Replicas that start together share one attempt.
        if (interrupted is [.., var last] && await store.IsRegisteredAsync(last.Id, cancellationToken))
            return turn;
        if (interrupted.Count >= InterruptionsMax)
            return turn with { KnownFailure = turn.FailureOn(interrupted[^1].Replica, InterruptedReason) };
        var own = new Attempt(registration.Id, registration.Report.Name, turn.Settings.Revision);
        await store.RecordAttemptsAsync([.. interrupted, own], cancellationToken);
        return turn;
    }
}
