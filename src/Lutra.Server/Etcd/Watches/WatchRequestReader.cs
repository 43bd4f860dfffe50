using Lutra.Abstractions.Threading;
using Lutra.Node.Admission;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Watches;

/// <summary>Reads the requests of a watch stream one at a time, for a loop that also waits for events. Not thread-safe.</summary>
/// <param name="wake">Called when a request that was missing has arrived, or the client has disconnected.</param>
internal sealed class WatchRequestReader(MessageReader messages, ClientAccount client, Action wake, CancellationToken stop)
{
    // Its result is null after the last request.
    private Task<V3.WatchRequest?>? next;
    private int chargedBytes;

    /// <summary>Returns null if there is no request now. Throws if reading failed.</summary>
    public V3.WatchRequest? TryTake()
    {
        if (next is null && (next = ReadAsync()) is { IsCompleted: false })
            next.GetAwaiter().UnsafeOnCompleted(() => Boundary.Unowned.Run(wake));
        if (!next.IsCompleted || next.GetAwaiter().GetResult() is not { } request)
            return null;
        next = null;
        return request;
    }

    /// <summary>Call it after the cancellation.</summary>
    public async Task EndAsync()
    {
        await (next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        SetCharge(0);
    }

    private async Task<V3.WatchRequest?> ReadAsync()
    {
        SetCharge(0);
        if (!await messages.ReadAsync(stop))
            return null;
        var (request, sizeBytes) = (ProtoMethod.Parse(V3.WatchRequest.Parser, messages.Message), messages.Message.Length);
        messages.Release();
        SetCharge(sizeBytes);
        return request;
    }

    private void SetCharge(int bytes)
    {
        client.Charge(bytes - chargedBytes);
        chargedBytes = bytes;
    }
}
