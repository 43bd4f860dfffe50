using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Caching.Hybrid;

namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>Lets concurrent misses of one key share a load, which is cancelled only when all of them are. Thread-safe.</summary>
internal sealed class SharedLoads
{
    private readonly Dictionary<(string Key, Type Type, HybridCacheEntryFlags Flags), Load> running = [];

    /// <param name="proof">Begun now. Once it no longer holds, the load may return an old value, so later callers start their own.</param>
    public async ValueTask<T> RunAsync<T>(
        string key, HybridCacheEntryFlags flags, Proof proof, Func<CancellationToken, Task<T>> load,
        CancellationToken cancellationToken)
    {
        var name = (key, typeof(T), flags);
        Load<T> shared;
        bool isFirst;
        lock (running)
        {
            isFirst = !running.TryGetValue(name, out var found) || found.Callers == 0 || !found.Proof.Holds;
            running[name] = shared = isFirst ? new Load<T>(proof) : (Load<T>)found!;
            shared.Callers++;
        }

        if (isFirst)
            _ = CompleteAsync();
        try
        {
            return await shared.Result.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            bool isLast;
            lock (running)
                isLast = --shared.Callers == 0;
            if (isLast)
                await shared.Cancellation.CancelAsync().ConfigureAwait(false);
            throw;
        }

        async Task CompleteAsync()
        {
            var loading = load(shared.Cancellation.Token);
            await ((Task)loading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (running)
            {
                if (running.GetValueOrDefault(name) == shared)
                    running.Remove(name);
            }

            shared.Result.SetFromTask(loading);
            _ = shared.Result.Task.Exception;
        }
    }

    [SuppressMessage("Reliability", "CA1001", Justification = "A token source without timer or link holds nothing to dispose of.")]
    private class Load(Proof proof)
    {
        public Proof Proof => proof;

        public CancellationTokenSource Cancellation { get; } = new();

        public int Callers { get; set; }
    }

    private sealed class Load<T>(Proof proof) : Load(proof)
    {
        public TaskCompletionSource<T> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
