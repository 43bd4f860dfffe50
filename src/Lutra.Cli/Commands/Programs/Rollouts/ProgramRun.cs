using System.ComponentModel;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Settings.Rollouts;
using Lutra.Settings.Rollouts.Turns;

namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>One run of a replica's program, and whether it has become ready. Disposing stops it gracefully.</summary>
internal sealed class ProgramRun : IReplicaProgram, IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    // An attempt that hangs must leave time for another.
    private const int AttemptsMin = 2;

    private readonly CancellationTokenSource replaced = new();
    private readonly Task<bool> readiness;
    private readonly Task<bool> steadiness;

    public ProgramRun(ISupervisor supervisor, RolloutOptions options, SettingsVersion settings)
    {
        Settings = settings;
        IJob? job = null;
        Exit = supervisor.RunAsync(new JobOptions(settings.Variables, options.Grace)
        {
            DrainTime = options.Grace,
            Replaced = replaced.Token,
            Started = started => job = started,
        });
        readiness = job is null ? Task.FromResult(false) : BecomesReadyAsync(job, options);
        steadiness = StaysAsync(options.MinServing);
        Verdict = JudgeAsync(options);
    }

    public SettingsVersion Settings { get; set; }

    /// <inheritdoc cref="Supervisor.RunAsync"/>
    public Task<ExitCode?> Exit { get; }

    /// <summary>Why the program did not become ready in time, or null if it did.</summary>
    public Task<string?> Verdict { get; }

    public bool HasExited => Exit.IsCompleted;

    public bool IsReady => readiness is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>Whether the program went on running for <see cref="RolloutOptions.MinServing"/> after it became ready.</summary>
    public bool IsSteady => steadiness is { IsCompletedSuccessfully: true, Result: true };

    public async ValueTask DisposeAsync()
    {
        if (!Exit.IsCompleted)
            await replaced.CancelAsync();
        await ((Task)Exit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        replaced.Dispose();
    }

    private static async Task<bool> BecomesReadyAsync(IJob job, RolloutOptions options)
    {
        for (var wait = options.MinReady; ; wait = CheckInterval)
        {
            await ((Task)job.Exited).WaitAsync(wait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (job.Exited.IsCompleted || options.Check is null || await job.CheckAsync(options.Check, options.CheckTimeout / AttemptsMin))
                return !job.Exited.IsCompleted;
        }
    }

    private async Task<bool> StaysAsync(TimeSpan time)
    {
        if (!await readiness)
            return false;
        await ((Task)Exit).WaitAsync(time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !Exit.IsCompleted;
    }

    private async Task<string?> JudgeAsync(RolloutOptions options)
    {
        try
        {
            var isReady = await readiness.WaitAsync(options.ReadyTimeout);
            return isReady ? null : $"The program exited with code {(int?)await Exit}.";
        }
        catch (TimeoutException)
        {
            return $"The check did not succeed within {options.CheckTimeout.TotalSeconds}s.";
        }
        catch (Win32Exception failure)
        {
            return $"The program or its check could not be started: {failure.Message.TrimEnd('.')}.";
        }
    }
}
