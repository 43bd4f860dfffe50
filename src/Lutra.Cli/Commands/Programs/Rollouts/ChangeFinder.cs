using Lutra.Cli.Output;
using Lutra.Settings.Rollouts;

namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>Settings that a replica should try, and the state of the rollout at the same revision.</summary>
/// <param name="PrecedesReplica">Whether these were already the current settings when the replica started.</param>
internal sealed record PendingChange(SettingsVersion Settings, RolloutState State, bool PrecedesReplica)
{
    /// <summary>Whether the rollout has failed already, so that the result concerns only this replica.</summary>
    public bool IsRecovery => State.Failure is not null;
}

/// <summary>The rollout and the current settings at one revision, and the replica's program just after they were read.</summary>
/// <param name="HasCurrent">Whether the program runs with the current settings.</param>
internal sealed record Observation(RolloutState State, SettingsVersion Current, bool HasCurrent, bool IsReady)
{
    public bool CurrentWorks => HasCurrent && IsReady;

    /// <summary>The state to report, as in <c>docs/design/decisions/rollouts.md</c>.</summary>
    public string ReplicaState(PendingChange? change)
    {
        if (change is not null)
            return ReplicaReport.Waiting;
        if (!HasCurrent)
            return ReplicaReport.Halted;
        return IsReady ? ReplicaReport.Ready : ReplicaReport.Unready;
    }
}

/// <summary>
/// Decides which settings a replica should have, by comparing the current ones with the last good and the failed ones. It only reads the
/// store; <see cref="ReplicaReview"/> acts on its answers. The replica makes one call at a time.
/// </summary>
internal sealed class ChangeFinder(RolloutStore store, SettingsHistory history, Registration registration)
{
    // The settings from which this replica had to go back. While a failure stands, they are not tried again.
    private readonly List<SettingsVersion> unusable = [];

    // Set by the first successful read, and so before there is any observation.
    private SettingsVersion? currentAtStart;

    // This replica's settings at the revision of the recorded failure. They are kept because that revision may be compacted.
    // If it already was, the settings that were current when the replica first saw the failure are presumed to be those.
    private SettingsVersion? rejected;

    /// <summary>Whether the program has its settings because the earlier ones did not work here, or could not be read.</summary>
    public bool HadNoChoice { get; set; }

    /// <summary>Returns the last good settings if possible, and a change to try before them if the whole service is stopped.</summary>
    /// <exception cref="LutraException">The rollout has halted at the current settings, and there are no earlier ones.</exception>
    public async Task<(SettingsVersion Settings, PendingChange? Change)> FirstSettingsAsync(
        FallbackFile? fallback, CancellationToken cancellationToken)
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
        if ((good.Fault is not null || state.Good == 0) && state.Failure is { } standing
            && await history.AreUnchangedSinceAsync(standing.Revision, current, cancellationToken))
        {
            var halted = store.ExplainHalt(ResultWriter.Text($"{standing}"));
            return (fallback?.Load(halted, failed: current).ToVersion() ?? throw halted, null);
        }

        // It is normal that the last good revision is compacted when the settings have not changed for a while.
        if (good.Fault is not null && (state.Failure is not null || others.All(other => other.State != ReplicaReport.Ready)))
            ErrorOutput.Note($"The last good revision, {good.Revision}, cannot be read. Starting with the current settings.");
        HadNoChoice = good.Fault is not null && state.Failure is not null;
        return (current, null);
    }

    public async Task<Observation> ObserveAsync(ProgramRun program, CancellationToken cancellationToken)
    {
        var (state, current) = await ReadAsync(cancellationToken);
        return new Observation(state, current, current.IsSameAs(program.Settings), program.IsReady);
    }

    /// <summary>Whether the replica had to take the current settings despite a failure, and they work.</summary>
    public bool Disputes(Observation seen) => seen.State.Failure is not null && seen.CurrentWorks && HadNoChoice;

    /// <summary>A failure ends when the settings have changed, or when they work after all and it protects no replica any more.</summary>
    public async Task<RolloutFailure?> FindEndedFailureAsync(Observation seen, CancellationToken cancellationToken)
    {
        if (seen.State.Failure is not { } failure)
            return null;
        if (Disputes(seen) && !(await registration.ReadOthersAsync(cancellationToken)).Any(IsProtected))
            return failure;
        return await HasFailedAsync(seen.Current, failure, cancellationToken) ? null : failure;

        bool IsProtected(ReplicaReport other) => other.State == ReplicaReport.Starting
            ? other.Revision < failure.Revision
            : other.State is not (ReplicaReport.Ready or ReplicaReport.Unready);
    }

    /// <summary>Returns the revision that should become the last good one, if any.</summary>
    /// <param name="since">The revision since which the program has had its settings.</param>
    public async Task<long?> FindGoodRevisionAsync(Observation seen, long since, CancellationToken cancellationToken)
    {
        if (!seen.CurrentWorks || seen.State.Good == since)
            return null;
        if (seen.State.Good < since)
            return Math.Min(since, seen.Current.Revision);
        if (seen.State.Failure is not null)
            return null;

        // Other settings may have become the good ones meanwhile, on a canary, and been withdrawn before this replica took them.
        var good = await history.ReadAsync(seen.State.Good, cancellationToken);
        if (good.IsGone)
            return null;
        return (await history.ChangesAsync(good, seen.Current, cancellationToken)).Changes is [.., var withdrawal] ? withdrawal : null;
    }

    /// <summary>Returns the settings that the replica should try, if any.</summary>
    public async Task<PendingChange?> FindChangeAsync(Observation seen, ProgramRun program, CancellationToken cancellationToken)
    {
        var next = seen.HasCurrent ? null : seen.Current;
        if (seen.State.Failure is not null)
            next = await FindRecoveryAsync(program, seen.State, seen.Current, cancellationToken);
        return next is null ? null : new PendingChange(next, seen.State, next.IsSameAs(currentAtStart!));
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

    public void ForgetUnusable() => unusable.Clear();

    private async Task<(RolloutState State, SettingsVersion Current)> ReadAsync(CancellationToken cancellationToken)
    {
        var state = await store.ReadAsync(cancellationToken);
        var current = await history.ReadAsync(state.Revision, cancellationToken);
        if (current.IsGone)
            throw current.Fault!;
        currentAtStart ??= current;
        return (state, current);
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
