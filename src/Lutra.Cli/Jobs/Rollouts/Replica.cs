using Lutra.Cli.Output;
using Lutra.Cli.Supervision;

namespace Lutra.Cli.Jobs.Rollouts;

/// <summary>
/// Runs a program, restarts it in its turn, and records the verdict. Between stopping the program and having it ready again, it never
/// waits for the store.
/// </summary>
internal sealed class Replica(
    RolloutStore store, ChangeFinder finder, TurnQueue turns, Registration registration, Supervisor supervisor, RolloutOptions options)
    : IAsyncDisposable
{
    private static readonly TimeSpan CrashReadTimeout = TimeSpan.FromSeconds(5);

    private ProgramRun program = null!;

    // The turn in which the running program became ready, if any.
    private Turn? passedTurn;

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
        var history = new SettingsHistory(environment);
        var finder = new ChangeFinder(store, history, registration);
        var turns = new TurnQueue(store, history, finder, registration, options.ReadyTimeout);
        await using var replica = new Replica(store, finder, turns, registration, supervisor, options);
        return await replica.FollowAsync(await finder.FirstSettingsAsync(state, supervisor.Stopping), bursts);
    }

    public ValueTask DisposeAsync() => program?.DisposeAsync() ?? default;

    private async Task<ExitCode> FollowAsync(SettingsVersion first, ChangeBursts bursts)
    {
        try
        {
            if (await StartAsync(first, ReplicaReport.Starting) is { } reason)
                ErrorOutput.Note($"The replica is not ready. {reason}");

            // The last good settings can stop working, as when a password has changed. Exiting would only lead to them again.
            if (program.Exit.IsCompleted && await turns.NextAsync(program, supervisor.Stopping) is { } rescue)
                await TakeAsync(rescue);
            while (!program.Exit.IsCompleted)
            {
                if (await WaitForTurnAsync(bursts) is { } turn)
                    await TakeAsync(turn);
                if (program.Exit.IsCompleted && await TurnThatCrashedAsync() is { } crashed)
                    await GoBackAsync(crashed, $"The program became ready, but then exited with code {(int?)await program.Exit}.");
            }
        }
        catch (OperationCanceledException) when (supervisor.Stopping.IsCancellationRequested)
        {
            // The program has been passed the signal.
        }
        catch (LutraException failure) when (program.Exit.IsCompleted)
        {
            ErrorOutput.Note($"No newer settings can be tried. {failure.Message}");
        }

        return await program.Exit ?? supervisor.StopCode;
    }

    // Returns null if the program exits first.
    private async Task<Turn?> WaitForTurnAsync(ChangeBursts bursts)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(supervisor.Stopping);
        try
        {
            for (var timeout = TimeSpan.Zero; ; timeout = Timeout.InfiniteTimeSpan)
            {
                var next = bursts.ReadNextAsync(token => turns.NextAsync(program, token), timeout, waiting.Token);
                if (await Task.WhenAny(next, program.Exit) != next)
                    await waiting.CancelAsync();
                if (await next is { } turn)
                    return turn;
            }
        }
        catch (OperationCanceledException) when (program.Exit.IsCompleted)
        {
            return null;
        }
    }

    private async Task TakeAsync(Turn turn)
    {
        try
        {
            if (turn.Lease.Lost.IsCancellationRequested)
                return;
            if (turn.KnownFailure is { } failure)
            {
                await RecordFailureAsync(turn, failure, Task.CompletedTask);
            }
            else if (await RestartAsync(turn.Settings, "The settings have changed.") is { } reason)
            {
                await GoBackAsync(turn, reason);
            }
            else
            {
                passedTurn = turn;
                await RecordAsync(() => store.RecordGoodAsync(turn.Settings.Revision, supervisor.Stopping), Task.CompletedTask);
            }
        }
        finally
        {
            await RolloutStore.ReleaseAsync(turn.Lease);
        }
    }

    // A crash counts against a change for as long as there are replicas to spare from it.
    private async Task<Turn?> TurnThatCrashedAsync()
    {
        var code = await program.Exit;
        if (passedTurn is not { } turn || code == ExitCode.Ok || code == JobExit.KilledBy(Signals.Terminate).Code)
            return null;
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(supervisor.Stopping);
        reading.CancelAfter(CrashReadTimeout);
        try
        {
            var current = await finder.StillRollingOutAsync(turn, reading.Token);
            return current is null || supervisor.Stopping.IsCancellationRequested ? null : turn with { Settings = current };
        }
        catch (Exception failure) when (failure is LutraException or OperationCanceledException)
        {
            // Without the store, this is an exit like any other.
            return null;
        }
    }

    private Task GoBackAsync(Turn turn, string reason)
    {
        var restart = RestartAsync(turn.Previous, reason);
        return Task.WhenAll(restart, RecordFailureAsync(turn, turn.FailureOn(registration.Report.Name, reason), restart));
    }

    private Task RecordFailureAsync(Turn turn, RolloutFailure failure, Task restart)
    {
        finder.RememberRejected(turn.Settings);
        return RecordAsync(() => store.RecordFailureAsync(failure, turn.PreviousUntil, supervisor.Stopping), restart);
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
        registration.Report = registration.Report with { State = ReplicaReport.Restarting, Serving = false };
        passedTurn = null;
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
}
