using Lutra.Abstractions.Text;

namespace Lutra.Settings.Rollouts.Turns;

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
internal sealed class ChangeFinder(RolloutStore store, SettingsHistory history, Registration registration, IReplicaHost host)
{
    // The settings from which this replica had to go back. While a failure stands, they are not tried again.
    private readonly List<SettingsVersion> unusable = [];

    // Set by the first successful read, and so before there is any observation.
    private SettingsVersion? currentAtStart;

    // This replica's settings at the revision of the recorded failure. They are kept because that revision may be compacted.
    private SettingsVersion? rejected;

    /// <summary>Returns the last good settings if possible, and a change to try before them if the whole service is stopped.</summary>
    /// <exception cref="LutraException">The rollout has halted at the current settings, and there are no earlier ones.</exception>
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
            host.Inform($"Starting with the settings of revision {good.Revision}, the last good one.");
            return (good, null);
        }

        if (current.Fault is not null)
            throw current.Fault;
        if ((good.Fault is not null || state.Good == 0) && state.Failure is { } standing
            && await HasFailedAsync(current, standing, cancellationToken))
        {
            var halted = store.ExplainHalt(PrintableText.Of($"{standing}"));
            return (host.LoadFallback(halted, failed: current) ?? throw halted, null);
        }

        // It is normal that the last good revision is compacted when the settings have not changed for a while.
        if (good.Fault is not null && (state.Failure is not null || others.All(other => other.State != ReplicaReport.Ready)))
            host.Warn($"The last good revision, {good.Revision}, cannot be read. Starting with the current settings.");
        return (current, null);
    }

    public async Task<Observation> ObserveAsync(IReplicaProgram program, CancellationToken cancellationToken)
    {
        var (state, current) = await ReadAsync(cancellationToken);
        return new Observation(state, current, current.IsSameAs(program.Settings), program.IsReady);
    }

    /// <summary>Whether the current settings are those that have failed. Otherwise the failure has ended.</summary>
    public async Task<bool> HasFailedAsync(SettingsVersion current, RolloutFailure failure, CancellationToken cancellationToken)
    {
        if (rejected?.Revision != failure.Revision && await history.AreUnchangedSinceAsync(failure.Revision, current, cancellationToken))
            rejected = current with { Revision = failure.Revision };
        return rejected?.Revision == failure.Revision && rejected.IsSameAs(current);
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
    public async Task<PendingChange?> FindChangeAsync(Observation seen, IReplicaProgram program, CancellationToken cancellationToken)
    {
        var next = seen.HasCurrent ? null : seen.Current;
        if (seen.State.Failure is not null)
            next = await FindRecoveryAsync(program, seen.State, cancellationToken);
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

    // A replica that serves nothing, or serves from its file, still catches up with the last good settings.
    private async Task<SettingsVersion?> FindRecoveryAsync(IReplicaProgram program, RolloutState state, CancellationToken cancellationToken)
    {
        if (state.Good == 0 || (program.IsReady && !program.Settings.IsFromFile))
            return null;
        var good = await history.ReadAsync(state.Good, cancellationToken);
        return good.Fault is null && !good.IsSameAs(program.Settings) && !unusable.Any(good.IsSameAs) ? good : null;
    }
}
