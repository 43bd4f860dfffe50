using System.Runtime.CompilerServices;
using Lutra.Keyspace.Commands;
using Lutra.Node.Admission;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Loop;
using Lutra.Node.Watches;

namespace Lutra.Node.Api.Handlers;

/// <summary>Starts watches of this process and lets their readers wait.</summary>
internal sealed class WatchHandler(NodeLoop loop, ReadHandler reads, CorruptionGuard damage)
{
    // The memory of an idle watch beside its keys.
    private const int WatchBytes = 400;

    /// <param name="abort">See <see cref="WatchReader.Abort"/>.</param>
    /// <returns>Boxes that are emptied at the next step, because a waiting enumerator keeps its last element alive.</returns>
    public async IAsyncEnumerable<StrongBox<SharedBatch?>> WatchAsync(
        WatchOperation watch, ClientAccount client, StreamAccess? access, Action? abort, IScanAccount? scans,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Check(watch);

        // "From now on" means after everything that was acknowledged on any node before this call.
        if (watch.From.Value == 0)
            await reads.UpToDate().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        using var wait = new WatchSignal(watch.ProgressEvery);
        using var reader = Open(watch, client, access, wait.Call);
        reader.Abort = abort;
        reader.Watcher.ScanAccount = scans;
        if (watch.ProgressRequests is { } requests)
            requests.Send = wait.RequestProgress;
        yield return ProgressAt(new Revision(reader.Watcher.Before));
        wait.RestartInterval();
        using var cancelled = cancellationToken.UnsafeRegister(static wait => ((WatchSignal)wait!).Call(), wait);
        var current = new StrongBox<SharedBatch?>();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            current.Value = await reader.TakeAsync(cancellationToken).ConfigureAwait(false);
            if (current.Value is not null)
            {
                yield return current;
                current.Value = null;
                wait.RestartInterval();
            }
            else if (wait.TakeProgressRequest() || wait.IsQuiet)
            {
                if (reader.Watcher.Progress() is { Value: > 0 } progress)
                    yield return ProgressAt(progress);
                wait.RestartInterval();
            }
            else if (watch.ProgressEvery is not null && reader.Watcher.TakeProgressAfterCompaction() is { Value: > 0 } position)
            {
                yield return ProgressAt(position);
            }
            else
            {
                await wait.Something().ConfigureAwait(false);
            }
        }
    }

    public WatchReader Open(WatchOperation watch, ClientAccount client, StreamAccess? access, Action signal)
    {
        Check(watch);
        access?.Check();
        var watcher = damage.Read(
            (Hub, watch, signal, client, User: access?.User ?? ""),
            static asked => asked.Hub.Open(asked.watch, asked.watch.From, asked.signal, asked.client, asked.User));
        var sizeBytes = WatchBytes + watch.Range.From.Length + (watch.Range.End?.Length ?? 0);
        if (client.TryCharge(sizeBytes))
            return new WatchReader(watcher, damage, client, sizeBytes, access);
        watcher.Close();
        throw ClientAccount.Overloaded();
    }

    private static StrongBox<SharedBatch?> ProgressAt(Revision revision) => new(SharedBatch.Uncharged(new WatchBatch(revision, [])));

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
