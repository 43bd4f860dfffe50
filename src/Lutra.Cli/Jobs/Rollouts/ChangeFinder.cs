using Lutra.Cli.Output;

namespace Lutra.Cli.Jobs.Rollouts;

/// <summary>Settings that a replica should try, and the state of the rollout at the same revision.</summary>
/// <param name="PrecedesReplica">Whether these were already the current settings when the replica started.</param>
internal sealed record PendingChange(SettingsVersion Settings, RolloutState State, bool PrecedesReplica);

/// <summary>Decides which settings a replica should have, by comparing the current ones with the last good and the failed ones.</summary>
internal sealed class ChangeFinder(RolloutStore store, SettingsHistory history, Registration registration)
{
    private SettingsVersion? currentAtStart;

    // This replica's settings at the revision of the recorded failure. They are kept because that revision may be compacted.
    // If it already was, the settings that were current when the replica first saw the failure are presumed to be those.
    private SettingsVersion? rejected;
    private bool isRejectedPresumed;

    public async Task<SettingsVersion> FirstSettingsAsync(RolloutState state, CancellationToken cancellationToken)
    {
        var current = currentAtStart = await history.ReadAsync(state.Revision, cancellationToken);
        var good = state.Good > 0 ? await history.ReadAsync(state.Good, cancellationToken) : current;
        if (good.Fault is null && !good.IsSameAs(current))
        {
            ErrorOutput.Hint($"Starting with the settings of revision {good.Revision}, the last good one.");
            return good;
        }

        if (current.Fault is not null)
            throw current.Fault;

        // It is normal that the last good revision is compacted when the settings have not changed for a while.
        if (good.Fault is not null && (state.Failure is not null || !await IsSettledAsync()))
            ErrorOutput.Note($"The last good revision, {good.Revision}, cannot be read. Starting with the current settings.");
        return current;

        async Task<bool> IsSettledAsync() =>
            (await registration.ReadOthersAsync(cancellationToken)).Any(replica => replica.State == ReplicaReport.Ready);
    }

    /// <summary>Reports the replica's state, and returns the current settings if it should try them.</summary>
    public async Task<PendingChange?> FindAsync(ProgramRun program, CancellationToken cancellationToken)
    {
        var state = await store.ReadAsync(cancellationToken);
        var current = await history.ReadAsync(state.Revision, cancellationToken);
        if (current.IsGone)
            throw current.Fault!;
        var (isCurrent, isReady) = (current.IsSameAs(program.Settings), program.IsReady);
        var currentWorks = isCurrent && isReady;
        var failure = state.Failure;
        if (failure is not null && await IsOutdatedAsync(failure, current, currentWorks, cancellationToken))
        {
            await store.ClearAsync(failure, cancellationToken);
            failure = null;
        }

        if (currentWorks && state.Good < program.Settings.Revision)
            await store.RecordGoodAsync(Math.Min(program.Settings.Revision, current.Revision), cancellationToken);
        var ownState = isCurrent
            ? (isReady ? ReplicaReport.Ready : ReplicaReport.Unready)
            : (failure is null ? ReplicaReport.Waiting : ReplicaReport.Halted);
        if (ownState == ReplicaReport.Halted && registration.Report.State != ownState)
            ErrorOutput.Note($"The program keeps its settings until the next change. {ResultWriter.Text($"{failure}")}");
        registration.Report = registration.Report with { State = ownState, Answers = state.Request, Serving = isReady };
        return ownState == ReplicaReport.Waiting ? new PendingChange(current, state, current.IsSameAs(currentAtStart!)) : null;
    }

    /// <summary>Returns the settings at the newest revision if they are still current and another replica has yet to accept them.</summary>
    public async Task<SettingsVersion?> StillRollingOutAsync(Turn turn, CancellationToken cancellationToken)
    {
        var others = await registration.ReadOthersAsync(cancellationToken);
        if (!others.Any(LacksChange))
            return null;
        var state = await store.ReadAsync(cancellationToken);
        var current = await history.ReadAsync(state.Revision, cancellationToken);
        return current.IsSameAs(turn.Settings) ? current : null;

        // A replica with overrides of its own may be held up by a later change, which says nothing about this one.
        bool LacksChange(ReplicaReport other) => other.State is ReplicaReport.Waiting or ReplicaReport.Halted
            ? other.Revision < turn.Undo.FirstOrDefault(turn.Settings.Revision)
            : other.State == ReplicaReport.Restarting;
    }

    public void RememberRejected(SettingsVersion settings) => (rejected, isRejectedPresumed) = (settings, false);

    private async Task<bool> IsOutdatedAsync(
        RolloutFailure failure, SettingsVersion current, bool currentWorks, CancellationToken cancellationToken)
    {
        if (rejected?.Revision != failure.Revision)
        {
            var read = await history.ReadAsync(failure.Revision, cancellationToken);
            isRejectedPresumed = read.IsGone;
            rejected = read.IsGone ? current with { Revision = failure.Revision } : read;
        }

        if (!rejected.IsSameAs(current))
            return true;

        // A ready program refutes the presumption. A halted replica still knows the failed settings, so the decision is left to it.
        return isRejectedPresumed && currentWorks
            && (await registration.ReadOthersAsync(cancellationToken)).All(other => other.State != ReplicaReport.Halted);
    }
}
