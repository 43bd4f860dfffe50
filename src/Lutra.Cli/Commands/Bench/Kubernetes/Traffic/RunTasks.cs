using System.Runtime.ExceptionServices;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>The unfinished work of a run. The first failure cancels all of it, and so does a backlog that would exhaust the memory.</summary>
internal sealed class RunTasks(int backlogMax, CancellationToken cancellationToken) : IDisposable
{
    private readonly CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? failure;
    private int pending = 1;

    public CancellationToken Token => ending.Token;

    /// <summary>Work that <see cref="DrainAsync"/> waits for.</summary>
    public void Add(Task work)
    {
        CheckBacklog(Interlocked.Increment(ref pending));
        _ = CountAsync(work);
    }

    public void CheckBacklog(int waiting)
    {
        if (waiting > backlogMax)
            Fail(new LutraException(LutraError.Overloaded, $"More than {backlogMax} requests were waiting."));
    }

    /// <summary>Returns a task that ends with the work and does not fail.</summary>
    public async Task ObserveAsync(Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (work.Exception?.InnerException is { } failed)
            Fail(failed);
    }

    /// <summary>Called once, after the last <see cref="Add"/>.</summary>
    public Task DrainAsync()
    {
        Release();
        return drained.Task;
    }

    /// <summary>Why the store or the user ended the run, or null. Throws any other failure.</summary>
    public string? ReasonOfEnd()
    {
        if (failure is not (null or LutraException))
            ExceptionDispatchInfo.Throw(failure);
        return failure?.Message ?? (cancellationToken.IsCancellationRequested ? "Ctrl+C was pressed." : null);
    }

    public void Dispose() => ending.Dispose();

    private async Task CountAsync(Task work)
    {
        await ObserveAsync(work);
        Release();
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref pending) == 0)
            drained.SetResult();
    }

    private void Fail(Exception failed)
    {
        if (Interlocked.CompareExchange(ref failure, failed, null) is null)
            _ = ending.CancelAsync();
    }
}
