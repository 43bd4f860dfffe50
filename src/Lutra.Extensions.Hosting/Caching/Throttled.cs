using Lutra.Recipes.Diagnostics;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>Background work that runs on demand, once at a time, with longer pauses after longer runs. Thread-safe.</summary>
internal sealed class Throttled(Func<Task> work)
{
    private const long PauseMillisMin = 1000;
    private const long PauseMillisMax = 30_000;

    private readonly TaskCompletionSource firstRun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long notBefore;

    /// <summary>Completes when the first run has ended, also if it has failed.</summary>
    public Task FirstRun => firstRun.Task;

    /// <summary>Does nothing during a run and the pause after it. A run that fails is repeated only on a later request.</summary>
    public void Request()
    {
        var (due, now) = (Volatile.Read(ref notBefore), Environment.TickCount64);
        if (now >= due && Interlocked.CompareExchange(ref notBefore, long.MaxValue, due) == due)
            _ = RunAsync(now);
    }

    private async Task RunAsync(long begunAt)
    {
        using var untraced = StoreDiagnostics.Suppress();
        await Task.Run(work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var now = Environment.TickCount64;
        Volatile.Write(ref notBefore, now + Math.Clamp(9 * (now - begunAt), PauseMillisMin, PauseMillisMax));
        firstRun.TrySetResult();
    }
}
