using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Results;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Kv;

namespace Lutra.Server.Etcd.Locks;

/// <summary>Sends the leader of an election. Values are read as they are sent, so a slow client holds none.</summary>
internal sealed class ElectionObserver(EtcdCall call, ReadOnlyMemory<byte> name)
{
    private readonly KeyRange queue = LockQueue.RangeOf(name);

    /// <summary>Sends the current leader. Returns false if there is none.</summary>
    public ValueTask<bool> SendLeaderAsync() => SendAsync(LockEntry.First(queue) with { KeysOnly = false }, at: null, call.Cancellation);

    /// <summary>Streams the leader, its proclamations and its successors until the client disconnects.</summary>
    public async Task RunAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, call.Api.Stopping);
        while (true)
        {
            try
            {
                if (!await ObserveLeaderAsync(stop.Token))
                    return;
            }
            catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
            {
                // Skip the compacted changes and continue with the current leader.
            }
            catch (OperationCanceledException) when (call.Api.Stopping.IsCancellationRequested)
            {
                throw new GrpcException(EtcdErrors.Stopped);
            }
        }
    }

    /// <summary>Streams one leader's values until its key is deleted. Returns false if the client no longer reads.</summary>
    private async Task<bool> ObserveLeaderAsync(CancellationToken stop)
    {
        var found = await call.Node.RangeAsync(LockEntry.First(queue), default, stop);
        var (key, at) = found.KeyValues is [var first]
            ? (first.Key, found.Revision)
            : await LockQueue.NextChangeAsync(call, new WatchOperation(queue, found.Revision.Next, NoDeletes: true), stop);
        while (await SendAsync(new RangeOperation(KeyRange.Single(key), 0, at), at, stop))
        {
            if (!await call.Reply.FlushAsync(stop))
                return false;
            (_, at) = await LockQueue.NextChangeAsync(call, new WatchOperation(KeyRange.Single(key), at.Next), stop);
        }

        return true;
    }

    private async ValueTask<bool> SendAsync(RangeOperation range, Revision? at, CancellationToken stop)
    {
        using var reader = await call.Node.RunAsync(range, new ReadOptions(at is null ? Consistency.Linearizable : Consistency.Local), default, stop);
        call.ReleaseRequest();
        var format = new KvResponseFormat(call.Reply, call.HeaderAt(at ?? reader.Result.Revision), hasTotals: false);
        using var sender = new ResultSender(reader, format, call.Client, call.Aborted);
        await sender.MeasureAsync();
        if (sender.Root.Keys == 0)
            return false;
        await sender.SendAsync();
        return true;
    }
}
