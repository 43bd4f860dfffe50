using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Client.Connections;
using Lutra.Recipes.Failures;
using Lutra.Settings.Documents;
using Lutra.Settings.Rollouts;
using Lutra.Settings.Rollouts.Turns;

namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>
/// Runs a program, restarts it in its turn, and records the verdict. Between stopping the program and having it ready again, it never
/// waits for the store.
/// </summary>
internal sealed class Replica : IReplicaHost, IAsyncDisposable
{
    private static readonly TimeSpan CrashReadTimeout = TimeSpan.FromSeconds(5);

    private readonly RolloutStore store;
    private readonly Registration registration;
    private readonly ChangeFinder finder;
    private readonly TurnQueue turns;
    private readonly FallbackFile? fallback;
    private readonly RolloutOptions options;
    private readonly ISupervisor supervisor;
    private ProgramRun program = null!;

    // The turn in which the running program became ready, if any.
    private Turn? passedTurn;

    private Replica(RolloutStore store, SettingsHistory history, FallbackFile? fallback, RolloutOptions options, ISupervisor supervisor)
    {
        (this.store, this.fallback, this.options, this.supervisor) = (store, fallback, options, supervisor);
        registration = new Registration(store) { IsSteady = () => program is { IsSteady: true } };
        finder = new ChangeFinder(store, history, registration, this);
        turns = new TurnQueue(store, history, new ReplicaReview(finder, store, registration, this), registration, options, this);
    }

    public static async Task<ExitCode> RunAsync(
        ILutraClient client, StoredEnvironment environment, FallbackFile? fallback, RolloutOptions options, ISupervisor supervisor)
    {
        var store = new RolloutStore(client, options.Prefix);
        var history = new SettingsHistory(async (revision, stop) => (await environment.ReadAtAsync(revision, stop)).ToVersion());
        await using var replica = new Replica(store, history, fallback, options, supervisor);
        var (first, turn) = await replica.JoinAsync();
        using var bursts = new ChangeBursts(client, [.. environment.Ranges, .. store.Watched]);
        return await replica.FollowAsync(first, turn, bursts);
    }

    public async ValueTask DisposeAsync()
    {
        if (program is not null)
        {
            await program.DisposeAsync();
            if (!program.IsSteady && !supervisor.Stopping.IsCancellationRequested)
                registration.Down = new(registration.Report.Name, await program.Verdict ?? "The program exited soon after it was ready.");
            else if (!program.IsReady && registration.Report.State == ReplicaReport.Restarting)
                registration.Down = new(registration.Report.Name, "It was stopped in its turn.");
        }

        await registration.DisposeAsync();
    }

    void IReplicaHost.Inform(string message) => ErrorOutput.Hint(message);

    void IReplicaHost.Warn(string message) => ErrorOutput.Note(message);

    void IReplicaHost.SaveFallback(StoredSettings[] layers) => fallback?.Save(layers);

    SettingsVersion? IReplicaHost.LoadFallback(LutraException cause, SettingsVersion failed) => fallback?.Load(cause, failed).ToVersion();

    // Returns the settings to start with, unless there is a turn to take first.
    private async Task<(SettingsVersion Settings, Turn? Turn)> JoinAsync()
    {
        try
        {
            await registration.RegisterAsync(supervisor.Stopping);
            var (settings, change) = await finder.FirstSettingsAsync(supervisor.Stopping);
            return (settings, change is null ? null : await turns.FirstAsync(change, settings, supervisor.Stopping));
        }
        catch (LutraException failure) when (fallback is not null && HttpConnections.IsOutage(failure))
        {
            return (fallback.Load(failure).ToVersion(), null);
        }
    }

    private async Task<ExitCode> FollowAsync(SettingsVersion first, Turn? firstTurn, ChangeBursts bursts)
    {
        registration.KeepPublishing();
        try
        {
            if (firstTurn is not null)
                await JudgeAsync(firstTurn, await StartAsync(firstTurn.Settings));
            else if (await StartAsync(first) is { } reason)
                ErrorOutput.Note($"The replica is not ready. {reason}");

            // The last good settings can stop working, as when a password has changed. Exiting would only lead to them again.
            var hasFailedToStart = program.Exit.IsCompleted && !program.IsReady;
            if (hasFailedToStart && await turns.NextAsync(program, attempts: null, supervisor.Stopping) is { } rescue)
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
            for (var timeout = TimeSpan.Zero; ; timeout = PollInterval())
            {
                var next = bursts.ReadNextAsync(token => turns.NextAsync(program, bursts.Reads, token), timeout, waiting.Token);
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

        // No watch announces that the program has become ready.
        TimeSpan PollInterval() => registration.Report.Serving ? Timeout.InfiniteTimeSpan : RolloutStore.RetryDelay;
    }

    private async Task TakeAsync(Turn turn)
    {
        try
        {
            if (turn.Lease is { Lost.IsCancellationRequested: true })
                return;
            if (turn.KnownFailure is { } failure)
            {
                await RecordFailureAsync(turn, failure, Task.CompletedTask);
                return;
            }

            var cause = program.IsReady ? "The settings have changed." : "The replica serves nothing.";
            await JudgeAsync(turn, await RestartAsync(turn.Settings, cause));
        }
        finally
        {
            if (turn.Lease is not null)
                await RolloutStore.ReleaseAsync(turn.Lease);
        }
    }

    private async Task JudgeAsync(Turn turn, string? verdict)
    {
        if (verdict is not null)
        {
            await GoBackAsync(turn, verdict);
        }
        else if (!turn.IsRecovery)
        {
            passedTurn = turn;
            await RecordAsync(() => store.RecordGoodAsync(turn.Settings.Revision, supervisor.Stopping), Task.CompletedTask);
        }
    }

    // A crash counts against a change for as long as there are replicas to spare from it.
    private async Task<Turn?> TurnThatCrashedAsync()
    {
        var code = await program.Exit;

        // An early 0 is a crash too: before .NET 11, a host exits with it when a BackgroundService throws.
        var isDeliberate = (code == ExitCode.Ok && program.IsSteady) || code == JobExit.KilledBy(Signals.Terminate).Code;
        if (passedTurn is not { } turn || isDeliberate)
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
        finder.RememberUnusable(turn.Settings);
        var restart = RestartAsync(turn.Previous, reason);
        if (turn.IsRecovery)
            return restart;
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
        using var attempts = new FailureReporter(
            ClientFailures.Of(store.Client), "The result of the restart cannot be recorded for now.",
            "The result of the restart is recorded.").Track();
        while (true)
        {
            try
            {
                await write();
                attempts.Succeeded();
                return;
            }
            catch (LutraException failure) when (restart.IsCompleted && program.Exit.IsCompleted)
            {
                ErrorOutput.Note($"The result of the restart cannot be recorded. {failure.Message}");
                return;
            }
            catch (LutraException failure)
            {
                attempts.Failed(failure);
                await Task.Delay(RolloutStore.RetryDelay, supervisor.Stopping);
            }
        }
    }

    private async Task<string?> RestartAsync(SettingsVersion settings, string cause)
    {
        var source = settings.IsFromFile ? "the fallback file" : $"revision {settings.Revision}";
        ErrorOutput.Hint($"{cause} Restarting the program with the settings of {source}.");
        if (registration.Report.State != ReplicaReport.Starting)
            registration.Report = registration.Report with { State = ReplicaReport.Restarting, Serving = false };
        passedTurn = null;
        await program.DisposeAsync();
        return await StartAsync(settings);
    }

    private async Task<string?> StartAsync(SettingsVersion settings)
    {
        program = new ProgramRun(supervisor, options, settings);
        registration.Report = registration.Report with { Revision = settings.Revision };
        var verdict = await program.Verdict;

        // A program that was told to stop says nothing about its settings.
        supervisor.Stopping.ThrowIfCancellationRequested();
        if (verdict is null)
            fallback?.Save(settings.Layers);
        return verdict;
    }
}
