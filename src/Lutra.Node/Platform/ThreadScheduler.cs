using System.Collections.Concurrent;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Platform;

/// <summary>
/// Runs the stages of a node: prompt stages on the thread pool, background stages on a shared thread, and all others on a thread each,
/// which starts when the stage is first needed. See docs/design/decisions/stages-and-threads.md.
/// </summary>
/// <param name="failed">Takes the exception of a stage, or the reason why it has no thread. It must not throw.</param>
internal sealed class ThreadScheduler(Action<IStage, Exception> failed) : IScheduler, IDisposable
{
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<IStage, StageRunner> turns = new();
    private readonly List<StageThread> threads = [];
    private StageThread? background;
    private volatile bool stopped;

    public void Ready(IStage stage) => TurnOf(stage)?.Ready();

    public void Offer(IStage stage) => TurnOf(stage)?.Offer();

    public void Defer(IStage stage) => TurnOf(stage)?.Defer();

    public void After(TimeSpan delay, Action action) => _ = Task.Delay(delay).ContinueWith(
        _ => action(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>After this returns no stage runs any more.</summary>
    public void Dispose()
    {
        stopped = true;
        StageThread[] running;
        StageRunner[] known;
        lock (gate)
        {
            running = [.. threads];
            known = [.. turns.Values];
        }

        foreach (var thread in running)
            thread.Dispose();
        foreach (var turn in known)
            turn.WaitUntilIdle();
    }

    internal bool IsStopped => stopped;

    internal void Failed(IStage stage, Exception exception)
    {
        if (!stopped)
            failed(stage, exception);
    }

    // Null if the stage has no thread. Whoever wakes a stage may be in the middle of a change, and must not get that exception.
    private StageRunner? TurnOf(IStage stage)
    {
        if (turns.TryGetValue(stage, out var known))
            return known;
        try
        {
            lock (gate)
                return turns.GetOrAdd(stage, added => new StageRunner(this, added, stopped ? null : ThreadFor(added)));
        }
        catch (IOException failure)
        {
            Failed(stage, failure);
            return null;
        }
    }

    private StageThread? ThreadFor(IStage stage) => stage.Kind switch
    {
        StageKind.Prompt => null,
        StageKind.LogWriter or StageKind.Dedicated => NewThread(stage.Name),
        _ => background ??= NewThread("background"),
    };

    private StageThread NewThread(string name)
    {
        var thread = new StageThread($"lutra {name}");
        threads.Add(thread);
        return thread;
    }
}
