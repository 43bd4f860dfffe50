using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;

namespace Lutra.Cli.Jobs.Rollouts;

/// <summary>
/// Runs a program, and tries changed settings only while it holds the rollout's lock. Between stopping the program and having it ready
/// again, it never waits for the store.
/// </summary>
internal sealed class Replica(
    RolloutStore store, SettingsHistory history, Registration registration, Supervisor supervisor, RolloutOptions options)
    : IAsyncDisposable
{
    private ProgramRun program = null!;

    // This replica's settings at the revision of the recorded failure. They are kept because that revision may be compacted.
    private SettingsVersion? rejected;

    public static async Task<ExitCode> RunAsync(
        ILutraClient client, StoredEnvironment environment, RolloutOptions options, Supervisor supervisor)
    {
        var store = new RolloutStore(client, options.Prefix);
        await using var registration = new Registration(store);
        RolloutState state;
        try
        {
            state = await store.ReadAsync(supervisor.Stopping);
            await registration.StartAsync(supervisor.Stopping);
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            throw store.ExplainDenial(denied);
        }

        using var bursts = new ChangeBursts(client, [.. environment.Ranges, .. store.Watched]);
        await using var replica = new Replica(store, new SettingsHistory(environment), registration, supervisor, options);
        return await replica.FollowAsync(await replica.FirstSettingsAsync(state, supervisor.Stopping), bursts);
    }

    public ValueTask DisposeAsync() => program?.DisposeAsync() ?? default;

    private async Task<SettingsVersion> FirstSettingsAsync(RolloutState state, CancellationToken cancellationToken)
    {
        var current = await history.ReadAsync(state.Revision, cancellationToken);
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
            (await store.ReadReplicasAsync(cancellationToken)).Any(replica => replica.State == ReplicaReport.Ready);
    }

    private async Task<ExitCode> FollowAsync(SettingsVersion first, ChangeBursts bursts)
    {
        try
        {
            if (await StartAsync(first, ReplicaReport.Starting) is { } reason)
                ErrorOutput.Note($"The replica is not ready. {reason}");

            // The last good settings can stop working, as when a password has changed. Exiting would only lead to them again.
            if (program.Exit.IsCompleted && await NextTurnAsync(supervisor.Stopping) is { } rescue)
                await TakeAsync(rescue);
            for (var timeout = TimeSpan.Zero; !program.Exit.IsCompleted;)
            {
                using var waiting = CancellationTokenSource.CreateLinkedTokenSource(supervisor.Stopping);
                var next = bursts.ReadNextAsync(NextTurnAsync, timeout, waiting.Token);
                if (await Task.WhenAny(next, program.Exit) != next)
                    await waiting.CancelAsync();
                var turn = await next;
                if (turn is not null)
                    await TakeAsync(turn);
                timeout = turn is null ? Timeout.InfiniteTimeSpan : TimeSpan.Zero;
            }
        }
        catch (OperationCanceledException) when (supervisor.Stopping.IsCancellationRequested || program.Exit.IsCompleted)
        {
            // The program has ended, or has been passed the signal.
        }

        return await program.Exit ?? supervisor.StopCode;
    }

    // Reports the replica's state, and returns the current settings if it should try them.
    private async Task<(SettingsVersion Settings, long Good)?> FindChangeAsync(CancellationToken cancellationToken)
    {
        var state = await store.ReadAsync(cancellationToken);
        var current = await history.ReadAsync(state.Revision, cancellationToken);
        if (current.IsGone)
            throw current.Fault!;
        var isHalted = state.Failure is { } failure && await StillStandsAsync(failure, current, cancellationToken);
        var isCurrent = current.IsSameAs(program.Settings);
        if (isCurrent && program.IsReady && state.Good < program.Settings.Revision)
            await store.RecordGoodAsync(Math.Min(program.Settings.Revision, current.Revision), cancellationToken);
        var own = isCurrent
            ? (program.IsReady ? ReplicaReport.Ready : ReplicaReport.Unready)
            : (isHalted ? ReplicaReport.Halted : ReplicaReport.Waiting);
        if (own == ReplicaReport.Halted && registration.Report.State != own)
            ErrorOutput.Note($"The program keeps its settings until the next change. {ResultWriter.Text($"{state.Failure}")}");
        registration.Report = registration.Report with { State = own, Answers = state.Request };
        return own == ReplicaReport.Waiting ? (current, state.Good) : null;
    }

    // Clears the failure if the settings have changed since.
    private async Task<bool> StillStandsAsync(RolloutFailure failure, SettingsVersion current, CancellationToken cancellationToken)
    {
        if (rejected?.Revision != failure.Revision)
        {
            var read = await history.ReadAsync(failure.Revision, cancellationToken);
            rejected = read.IsGone ? current with { Revision = failure.Revision } : read;
        }

        if (rejected.IsSameAs(current))
            return true;
        await store.ClearAsync(failure, cancellationToken);
        return false;
    }

    // Waits for the lock if there is a change to try, and does all that needs the store before the program is stopped.
    private async Task<Turn?> NextTurnAsync(CancellationToken cancellationToken)
    {
        if (await FindChangeAsync(cancellationToken) is null)
            return null;
        var name = TextFormat.ToBytes(registration.Report.Name);
        var entry = await QueueEntry.TakeAsync(store.Client, store.LockName, name, RolloutStore.Hold, cancellationToken);
        Turn? turn = null;
        try
        {
            await entry.TryHoldAsync(CancellationToken.None, cancellationToken);
            while (program.IsReady && await AreAllOthersStartingAsync(cancellationToken))
                await Task.Delay(RolloutStore.RetryDelay, cancellationToken);

            // While this replica waited, the change may have failed on another, or been followed by a second one.
            if (await FindChangeAsync(cancellationToken) is not var (settings, good))
                return null;
            var (changes, previous) = await history.ChangesAsync(program.Settings, settings, cancellationToken);

            // The recorded revision may be months old and compacted, whereas the one just before the change is readable.
            if (program.IsReady)
                await store.RecordGoodAsync(previous, cancellationToken);
            if (changes.Count > SettingsHistory.ChangesMax)
                changes.Clear();
            else if (changes.LastOrDefault() > good)
                changes.RemoveAll(accepted => accepted <= good);
            return turn = new Turn(entry.Lease, settings, previous, [.. changes.OrderDescending()]);
        }
        finally
        {
            if (turn is null)
                await RolloutStore.ReleaseAsync(entry.Lease);
        }
    }

    // Replicas start without the lock, so this one could be the only one that serves.
    private async Task<bool> AreAllOthersStartingAsync(CancellationToken cancellationToken)
    {
        var replicas = await store.ReadReplicasAsync(cancellationToken);
        var starting = replicas.Count(replica => replica.State is ReplicaReport.Starting or ReplicaReport.Restarting);
        return starting > 0 && replicas.Count(replica => replica.State != ReplicaReport.Unready) - starting <= 1;
    }

    private async Task TakeAsync(Turn turn)
    {
        try
        {
            if (turn.Lease.Lost.IsCancellationRequested)
                return;
            var previous = program.Settings;
            var reason = turn.Settings.Fault?.Message ?? await RestartAsync(turn.Settings, "The settings have changed.");
            if (reason is null)
            {
                await RecordAsync(() => store.RecordGoodAsync(turn.Settings.Revision, supervisor.Stopping), Task.CompletedTask);
                return;
            }

            rejected = turn.Settings;
            var failure = new RolloutFailure(registration.Report.Name, reason, turn.Settings.Revision, turn.Undo);
            var returning = turn.Settings.Fault is null ? RestartAsync(previous, reason) : Task.CompletedTask;
            await Task.WhenAll(
                returning, RecordAsync(() => store.RecordFailureAsync(failure, turn.Previous, supervisor.Stopping), returning));
        }
        finally
        {
            await RolloutStore.ReleaseAsync(turn.Lease);
        }
    }

    // The next replica must find the verdict, so the write is repeated through an outage, unless the program has ended for good.
    private async Task RecordAsync(Func<Task> write, Task restart)
    {
        for (var isFirst = true; isFirst || !(restart.IsCompleted && program.Exit.IsCompleted); isFirst = false)
        {
            try
            {
                await write();
                return;
            }
            catch (LutraException failure)
            {
                if (isFirst)
                    ErrorOutput.Note($"The result of the restart cannot be recorded for now. {failure.Message}");
                await Task.Delay(RolloutStore.RetryDelay, supervisor.Stopping);
            }
        }
    }

    private async Task<string?> RestartAsync(SettingsVersion settings, string cause)
    {
        ErrorOutput.Hint($"{cause} Restarting the program with the settings of revision {settings.Revision}.");
        registration.Report = registration.Report with { State = ReplicaReport.Restarting };
        await program.DisposeAsync();
        return await StartAsync(settings, ReplicaReport.Restarting);
    }

    private async Task<string?> StartAsync(SettingsVersion settings, string state)
    {
        program = new ProgramRun(supervisor, options, settings);
        registration.Report = registration.Report with { State = state, Revision = settings.Revision };
        var verdict = await program.Verdict;

        // A program that was told to stop says nothing about its settings.
        supervisor.Stopping.ThrowIfCancellationRequested();
        return verdict;
    }

    /// <param name="Previous">The last revision that has the settings of the running program.</param>
    private sealed record Turn(HeldLease Lease, SettingsVersion Settings, long Previous, long[] Undo);
}
