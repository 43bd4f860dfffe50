using System.Runtime.CompilerServices;
using Lutra.Abstractions.Watches;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>
/// A watch at one server until the connection ends. Each watch has its own HTTP/2 stream, so a slow reader delays no other watch and unread
/// changes stay on the server.
/// </summary>
internal sealed class GrpcWatch(EtcdConnection server)
{
    private static readonly TimeSpan ProgressMin = TimeSpan.FromSeconds(1);

    public async IAsyncEnumerable<WatchBatch> FollowAsync(WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // etcd before 3.4.25 and 3.5.8 can answer a progress request with a revision whose events are still on their way, so only Lutra
        // gets such requests.
        var asksForProgress = watch.ProgressEvery is not null && await server.IsLutraAsync(cancellationToken).ConfigureAwait(false);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var call = server.Open("etcdserverpb.Watch/Watch", V3.WatchResponse.Parser, GrpcMetadata.LeaderRequired, ending.Token);
        await using var callScope = call.ConfigureAwait(false);
        var asking = Task.CompletedTask;
        try
        {
            await call.SendAsync(new V3.WatchRequest { CreateRequest = EtcdRequests.Of(watch) }, cancellationToken).ConfigureAwait(false);
            var created = await server.NextAsync(call, cancellationToken).ConfigureAwait(false);
            if (!created.Created || created.Canceled)
                throw Canceled(created);
            if (watch.HasReachedFrom && EtcdReplies.RevisionOf(created.Header) is var current && current.Next < watch.From)
                throw Behind(current, watch);
            var begun = new WatchBatch(watch.From.Value > 0 ? new Revision(watch.From.Value - 1) : EtcdReplies.RevisionOf(created.Header), []);
            yield return begun;

            if (asksForProgress)
                asking = AskAsync(call, watch.ProgressEvery!.Value, watch.ProgressRequests, ending.Token);
            var parts = new WatchFragments(begun.Revision);
            while (true)
            {
                var response = await server.NextAsync(call, cancellationToken).ConfigureAwait(false);
                if (response.Canceled)
                    throw Canceled(response);
                if (server.Parse(response, parts.Take, isWrite: false) is { } batch)
                    yield return batch;
            }
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task AskAsync(
        GrpcStream<V3.WatchResponse> call, TimeSpan every, ProgressRequests? requests, CancellationToken stop)
    {
        // Not disposed, because requests may outlast the watch.
        var requested = new SemaphoreSlim(0);
        if (requests is not null)
            requests.Send = () => requested.Release();
        while (true)
        {
            await requested.WaitAsync(every > ProgressMin ? every : ProgressMin, stop).ConfigureAwait(false);
            await call.SendAsync(new V3.WatchRequest { ProgressRequest = new V3.WatchProgressRequest() }, stop).ConfigureAwait(false);
        }
    }

    // The server would accept the watch and deliver nothing until it has caught up, which would pass for a recovery.
    private LutraException Behind(Revision current, WatchOperation watch) => new(
        LutraError.Unavailable,
        $"{server.Name} is at revision {current}, but the watch has reached {watch.From.Value - 1}: it lags, or the store was replaced.");

    private LutraException Canceled(V3.WatchResponse last)
    {
        if (last.CompactRevision > 0)
        {
            return new LutraException(
                LutraError.Compacted, $"The requested revision has been compacted; the oldest revision that can be watched is {last.CompactRevision}.");
        }

        return last.CancelReason.Length > 0
            ? GrpcErrors.OfReason(last.CancelReason, server.Name)
            : new LutraException(LutraError.Unavailable, $"{server.Name} closed the watch.");
    }
}
