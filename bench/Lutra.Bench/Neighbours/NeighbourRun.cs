using System.Collections.Concurrent;

namespace Lutra.Bench.Neighbours;

/// <summary>Plays one neighbour until <paramref name="ended"/>. Its requests may fail.</summary>
internal sealed class NeighbourRun(Neighbour neighbour, int port, long oldRevision, CancellationToken ended)
{
    // Bounds the history between two compactions, however fast the machine is.
    private const long WrittenBytesMax = 512L * 1024 * 1024;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<int, Request[]> requests = [];
    private long writtenBytes;
    private long succeeded;
    private long failed;

    /// <returns>The numbers of requests that completed and that the server refused or dropped.</returns>
    public async Task<(long Succeeded, long Failed)> RunAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, neighbour.Connections).Select(ConnectAsync).Append(CauseEventsAsync()));
        return (succeeded, failed);
    }

    private static async Task WaitAsync(TimeSpan time, CancellationToken cancellationToken) =>
        await Task.Delay(time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private RequestBuilder Builder(int batch) => new(neighbour.Api, neighbour.Data, batch, ((neighbour.Number + 1L) << 32) + batch, oldRevision);

    private RawConnection Open(Func<Task> pause) => neighbour.Api == Api.Grpc ? new RawHttp2(port, pause) : new RawHttp1(port, pause);

    private async Task CauseEventsAsync()
    {
        if (neighbour.Workload.Events?.Invoke(Builder(0)) is not { } writes)
            return;
        for (var at = 0; !ended.IsCancellationRequested; at++)
        {
            using var connection = Open(() => Task.CompletedTask);
            await SendAsync(connection, writes[at % writes.Length], reads: true, ended);
            await WaitAsync(Pause, ended);
        }
    }

    private async Task ConnectAsync(int number)
    {
        var random = new Random((neighbour.Number * 1000) + number);
        var callers = neighbour.Callers / neighbour.Connections;
        while (!ended.IsCancellationRequested)
        {
            using var closing = CancellationTokenSource.CreateLinkedTokenSource(ended);
            var closed = closing.Token;
            if (neighbour.Behaviour == Behaviour.Reconnecting)
                closing.CancelAfter(random.Next(100, 1000));
            var transfersLeft = random.Next(4, 40 + callers);
            using var connection = Open(() => neighbour.Behaviour switch
            {
                Behaviour.Slow => WaitAsync(Pause, closed),
                Behaviour.Frozen when Interlocked.Decrement(ref transfersLeft) < 0 => WaitAsync(Timeout.InfiniteTimeSpan, closed),
                _ => Task.CompletedTask,
            });
            await Task.WhenAll(Enumerable.Range(number * callers, callers).Select(caller => CallAsync(connection, caller, new Random(random.Next()), closed)));
        }
    }

    private async Task CallAsync(RawConnection connection, int caller, Random random, CancellationToken closed)
    {
        var script = requests.GetOrAdd(caller % neighbour.Data.Batches, batch => neighbour.Workload.Requests(Builder(batch)));
        using var closing = closed.Register(connection.Dispose);
        for (var at = 0; !connection.IsClosed; at = (at + 1) % script.Length)
        {
            using var call = CancellationTokenSource.CreateLinkedTokenSource(closed);
            if (neighbour.Behaviour == Behaviour.Cancelling)
                call.CancelAfter(random.Next(1, 200));
            if (Volatile.Read(ref writtenBytes) > WrittenBytesMax)
                await WaitAsync(Timeout.InfiniteTimeSpan, closed);
            await SendAsync(connection, script[at], reads: neighbour.Behaviour != Behaviour.Stalled || at < script.Length - 1, call.Token);
        }
    }

    private async Task SendAsync(RawConnection connection, Request request, bool reads, CancellationToken cancellationToken)
    {
        if (await connection.CallAsync(request, reads, cancellationToken))
        {
            Interlocked.Increment(ref succeeded);
            Interlocked.Add(ref writtenBytes, request.Body?.Length ?? 0);
            return;
        }

        if (!cancellationToken.IsCancellationRequested)
            Interlocked.Increment(ref failed);
        await WaitAsync(Pause, ended);
    }
}
