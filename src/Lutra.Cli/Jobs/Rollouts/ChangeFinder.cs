using Lutra.Cli.Output;

namespace Lutra.Cli.Jobs.Rollouts;

/// <summary>Settings that a replica should try, and the state of the rollout at the same revision.</summary>
/// <param name="PrecedesReplica">Whether these were already the current settings when the replica started.</param>
internal sealed record PendingChange(SettingsVersion Settings, RolloutState State, bool PrecedesReplica)
{
    /// <summary>Whether the rollout has failed already, so that the result concerns only this replica.</summary>
    public bool IsRecovery => State.Failure is not null;
}

/// <summary>Decides which settings a replica should have, by comparing the current ones with the last good and the failed ones.</summary>
internal sealed class ChangeFinder(RolloutStore store, SettingsHistory history, Registration registration, FallbackFile? fallback)
{
    // The settings from which this replica had to go back. While a failure stands, they are not tried again.
    private readonly List<SettingsVersion> unusable = [];
    private SettingsVersion? currentAtStart;
    private ProgramRun? lastReady;

    // This replica's settings at the revision of the recorded failure. They are kept because that revision may be compacted.
    // If it already was, the settings that were current when the replica first saw the failure are presumed to be those.
    private SettingsVersion? rejected;

    /// <summary>Whether the program has its settings because the earlier ones did not work here, or could not be read.</summary>
    public bool HadNoChoice { get; set; }

    /// <summary>Whether this replica serves with failed settings, and ends the failure once no other has earlier ones.</summary>
    public bool DisputesFailure { get; private set; }

    /// <summary>Returns the last good settings if possible, and a change to try before them if the whole service is stopped.</summary>
    public async Task<(SettingsVersion Settings, PendingChange? Change)> FirstSettingsAsync(CancellationToken cancellationToken)
    {
        // A replica records the good revision before it reports that it serves, so the reports are read first.
        var others = await registration.ReadOthersAsync(cancellationToken);
        var (state, current) = await ReadAsync(cancellationToken);
        var good = state.Good > 0 ? await history.ReadAsync(state.Good, cancellationToken) : current;
        if (good.Fault is null && !good.IsSameAs(current))
        {
            var isStopped = !others.Any(other => other.Serving || other.State == ReplicaReport.Restarting);
            var hasFailed = state.Failure is { } failure && await HasFailedAsync(current, failure, cancellationToken);
            if (isStopped && !hasFailed && current.Fault is null)
                return (good, new PendingChange(current, state with { Failure = null }, PrecedesReplica: true));
            ErrorOutput.Hint($"Starting with the settings of revision {good.Revision}, the last good one.");
            return (good, null);
        }

        if (current.Fault is not null)
            throw current.Fault;

        // It is normal that the last good revision is compacted when the settings have not changed for a while.
        if (good.Fault is not null && (state.Failure is not null || others.All(other => other.State != ReplicaReport.Ready)))
            ErrorOutput.Note($"The last good revision, {good.Revision}, cannot be read. Starting with the current settings.");
        HadNoChoice = good.Fault is not null && state.Failure is not null;
        return (current, null);
    }

    /// <summary>Reports the replica's state, and returns the settings that it should try, if any.</summary>
    public async Task<PendingChange?> FindAsync(ProgramRun program, CancellationToken cancellationToken)
    {
        var (state, current) = await ReadAsync(cancellationToken);
        var (isCurrent, isReady) = (current.IsSameAs(program.Settings), program.IsReady);
        if (isCurrent)
            program.Settings = program.Settings.IsFromFile ? current : current with { Revision = program.Settings.Revision };
        if (isReady)
            fallback?.Save(program.Settings.Layers);
        state = await ReviewFailureAsync(state, current, isCurrent && isReady, cancellationToken);
        if (isCurrent && isReady)
            await ConfirmAsync(program.Settings.Revision, current, state, cancellationToken);

        // A program that has just become ready takes the place of one that is down.
        if (isReady && lastReady != program && state.Down is not null)
            await store.ClearDownAsync(cancellationToken);
        lastReady = isReady ? program : null;

        var next = isCurrent ? null : current;
        if (state.Failure is null)
            unusable.Clear();
        else
            next = await FindRecoveryAsync(program, state, current, cancellationToken);
        var ownState = next is not null ? ReplicaReport.Waiting
            : !isCurrent ? ReplicaReport.Halted
            : isReady ? ReplicaReport.Ready : ReplicaReport.Unready;
        if (!program.Exit.IsCompleted)
        {
            if (ownState == ReplicaReport.Halted && registration.Report.State != ownState)
                ErrorOutput.Note($"The program keeps its settings until the next change. {ResultWriter.Text($"{state.Failure}")}");
            registration.Report = new(registration.Report.Name, ownState, program.Settings.Revision, state.Request, isReady);
            await registration.PublishAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return next is null ? null : new PendingChange(next, state, next.IsSameAs(currentAtStart!));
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

    public void RememberRejected(SettingsVersion settings) => rejected = settings;

    public void RememberUnusable(SettingsVersion settings) => unusable.Add(settings);

    private async Task<(RolloutState State, SettingsVersion Current)> ReadAsync(CancellationToken cancellationToken)
    {
        var state = await store.ReadAsync(cancellationToken);
        var current = await history.ReadAsync(state.Revision, cancellationToken);
        if (current.IsGone)
            throw current.Fault!;
        currentAtStart ??= current;
        return (state, current);
    }

    // Records that the current settings work. The program has had them since the given revision.
    private async Task ConfirmAsync(long since, SettingsVersion current, RolloutState state, CancellationToken cancellationToken)
    {
        if (state.Good < since)
        {
            await store.RecordGoodAsync(Math.Min(since, current.Revision), cancellationToken);
        }
        else if (state.Good > since && state.Failure is null)
        {
            // Other settings may have become the good ones meanwhile, on a canary, and been withdrawn before this replica took them.
            var good = await history.ReadAsync(state.Good, cancellationToken);
            if (!good.IsGone && (await history.ChangesAsync(good, current, cancellationToken)).Changes is [.., var withdrawal])
                await store.RecordGoodAsync(withdrawal, cancellationToken);
        }
    }

    // A failure does not bind a replica that serves nothing. One that serves from its file still catches up with the last good settings.
    private async Task<SettingsVersion?> FindRecoveryAsync(
        ProgramRun program, RolloutState state, SettingsVersion current, CancellationToken cancellationToken)
    {
        if (program.IsReady && !program.Settings.IsFromFile)
            return null;
        List<SettingsVersion> choices = state.Good > 0 ? [await history.ReadAsync(state.Good, cancellationToken)] : [];
        if (!program.IsReady)
            choices.Add(current);
        return choices.Find(choice => choice.Fault is null && !choice.IsSameAs(program.Settings) && !unusable.Any(choice.IsSameAs));
    }

    // A failure ends when the settings have changed, or when they work after all and it protects no replica any more.
    private async Task<RolloutState> ReviewFailureAsync(
        RolloutState state, SettingsVersion current, bool currentWorks, CancellationToken cancellationToken)
    {
        DisputesFailure = state.Failure is not null && currentWorks && HadNoChoice;
        if (state.Failure is not { } failure)
            return state;
        var isRefuted = DisputesFailure && !(await registration.ReadOthersAsync(cancellationToken)).Any(IsProtected);
        if (!isRefuted && await HasFailedAsync(current, failure, cancellationToken))
            return state;
        await store.ClearAsync(failure, cancellationToken);
        return state with { Failure = null };

        bool IsProtected(ReplicaReport other) => other.State == ReplicaReport.Starting
            ? other.Revision < failure.Revision
            : other.State is not (ReplicaReport.Ready or ReplicaReport.Unready);
    }

    private async Task<bool> HasFailedAsync(SettingsVersion current, RolloutFailure failure, CancellationToken cancellationToken)
    {
        if (rejected?.Revision != failure.Revision)
        {
            var read = await history.ReadAsync(failure.Revision, cancellationToken);
            rejected = read.IsGone ? current with { Revision = failure.Revision } : read;
        }

        return rejected.IsSameAs(current);
    }
}
