using Lutra.Server.Etcd.Errors;
using Lutra.Server.Etcd.Wire;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Locks;

/// <summary>Streams the leader of an election, its proclamations and its successors until the client disconnects.</summary>
internal sealed class ElectionObserver(EtcdCall call, ReadOnlyMemory<byte> name)
{
    public async Task RunAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, call.Api.Stopping);
        try
        {
            while (await ObserveLeaderAsync(stop.Token))
            {
            }
        }
        catch (OperationCanceledException) when (call.Api.Stopping.IsCancellationRequested)
        {
            throw EtcdErrors.Stopped;
        }
    }

    /// <summary>Streams one leader's values until its key is deleted. Returns false if the client no longer reads.</summary>
    private async Task<bool> ObserveLeaderAsync(CancellationToken stop)
    {
        var queue = LockQueue.RangeOf(name);
        var found = await call.Node.RangeAsync(LockQueue.First(queue), default, stop);
        var (leader, since) = found.KeyValues is [var first] ? (first, found.Revision) : await FirstPutAsync(queue, found.Revision, stop);
        if (leader is null)
            return true;
        if (!await SendAsync(leader, since, stop))
            return false;
        try
        {
            await foreach (var batch in call.Node.WatchAsync(new WatchOperation(KeyRange.Single(leader.Key), since.Next), stop))
            {
                foreach (var change in batch.Events)
                {
                    if (change.IsDelete)
                        return true;
                    if (!await SendAsync(change.Current, change.Current.ModRevision, stop))
                        return false;
                }
            }
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            // Skip the compacted changes and continue with the current leader.
        }

        return true;
    }

    /// <returns>A null leader if the caller has to look again.</returns>
    private async Task<(KeyValue? Leader, Revision Since)> FirstPutAsync(KeyRange queue, Revision after, CancellationToken stop)
    {
        try
        {
            await foreach (var batch in call.Node.WatchAsync(new WatchOperation(queue, after.Next, NoDeletes: true), stop))
            {
                if (batch.Events is [var first, ..])
                    return (first.Current, first.Current.ModRevision);
            }
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            // Look again.
        }

        return (null, default);
    }

    private async ValueTask<bool> SendAsync(KeyValue leader, Revision at, CancellationToken stop)
    {
        await call.SendAsync(new Pb.LeaderResponse { Header = call.HeaderAt(at).ToMessage(), Kv = KeyValueProto.ToMessage(leader) });
        return await call.Reply.FlushAsync(stop);
    }
}
