using System.Runtime.CompilerServices;
using Lutra.Keyspace.Commands;
using Lutra.Node.Loop;
using Lutra.Node.Watches;

namespace Lutra.Node.Hosting;

/// <summary>Starts watches of this process and lets their readers wait.</summary>
internal sealed class WatchHandler(NodeLoop loop, ReadHandler reads, CorruptionGuard damage)
{
    private readonly WatchWakeups turns = new();

    public async IAsyncEnumerable<WatchBatch> WatchAsync(WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Check(watch);

        // "From now on" means after everything that was acknowledged on any node before this call.
        if (watch.From.Value == 0)
            await reads.UpToDate().AsTask().WaitAsync(cancellationToken);
        using var wait = new WatchSignal(turns, watch.ProgressEvery);
        var watcher = Begin(watch, wait.Call);
        try
        {
            yield return new WatchBatch(new Revision(watcher.Before), []);
            wait.Told();
            using var cancelled = cancellationToken.UnsafeRegister(static wait => ((WatchSignal)wait!).Call(), wait);
            while (true)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (damage.Read(watcher, static each => each.TryTake()) is { } batch)
                {
                    yield return batch;
                    wait.Told();
                }
                else if (wait.IsQuiet)
                {
                    if (watcher.Progress() is { Value: > 0 } progress)
                        yield return new WatchBatch(progress, []);
                    wait.Told();
                }
                else
                {
                    await wait.Something();
                }
            }
        }
        finally
        {
            watcher.Close();
        }
    }

    public NodeWatch Open(WatchOperation watch, Action signal)
    {
        Check(watch);
        return new NodeWatch(Begin(watch, signal), damage);
    }

    private Watcher Begin(WatchOperation watch, Action signal) => damage.Read((Hub, watch, signal), static asked => asked.Hub.Open(asked.watch, asked.watch.From, asked.signal));

    private WatchHub Hub =>
        loop.Replica?.Watches ?? throw new LutraException(LutraError.Unavailable, "This node does not belong to a cluster yet.");

    private static void Check(WatchOperation watch)
    {
        if (OperationRules.Check(new RangeOperation(watch.Range)) is { } refused)
            throw new LutraException(refused.Error, refused.Message);
        if (watch.From.Value < 0)
            throw new LutraException(LutraError.InvalidArgument, $"The start revision of a watch must be at least 1, not {watch.From}.");
    }
}
