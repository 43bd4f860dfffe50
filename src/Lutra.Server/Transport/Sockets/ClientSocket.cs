using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Lutra.Server.Transport.Sockets;

/// <summary>
/// A client's connection, as Kestrel's layers expect it. Unlike Kestrel's own, it handles a request on the thread that has received it, and
/// receives large requests in large pieces. While it is idle, it holds no buffer of the pool.
/// </summary>
internal sealed class ClientSocket : DefaultConnectionContext, IDuplexPipe, IMemoryPoolFeature
{
    // Half a block of Kestrel's pool, so that a block is used again until that much of it is filled.
    private const int SmallReadBytes = 2 * 1024;

    // After so many short reads in a row, the connection waits with a buffer of its own. A longer request would be split by that.
    private const int ShortReadsMin = 8;
    private const int ShortRequestBytes = 512;

    private static long lastId;

    private readonly Socket socket;
    private readonly int largeReadBytes;
    private readonly HandOver receiver = new();
    private readonly Pipe received;
    private readonly SocketWriter writer;
    private readonly CancellationTokenSource closed = new();
    private readonly Task ended;
    private ConnectionAbortedException? closedBy;

    /// <param name="unreadBytesMax">What the client may send before it is read.</param>
    /// <exception cref="SocketException">The connection was reset.</exception>
    public ClientSocket(Socket socket, MemoryPool<byte> memory, int unreadBytesMax)
        : base(Interlocked.Increment(ref lastId).ToString(CultureInfo.InvariantCulture))
    {
        (this.socket, MemoryPool) = (socket, memory);
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        if (LocalEndPoint is IPEndPoint)
            socket.NoDelay = true;

        // Receiving pauses at half of the limit, so that the last read fits in the other half.
        largeReadBytes = Math.Max(SmallReadBytes, unreadBytesMax / 2);
        received = new(new PipeOptions(
            memory, receiver, PipeScheduler.ThreadPool, largeReadBytes, largeReadBytes / 2, useSynchronizationContext: false));
        writer = new SocketWriter(memory);
        (Transport, ConnectionClosed) = (this, closed.Token);
        Features.Set<IMemoryPoolFeature>(this);
        Features.Set(writer);
        ended = Task.WhenAll(ReceiveAsync(), SendAsync());
    }

    /// <summary>Kestrel's own pool. Its HTTP layer cannot use the shared one, which returns empty buffers for a size of 0.</summary>
    public MemoryPool<byte> MemoryPool { get; }

    PipeReader IDuplexPipe.Input => received.Reader;

    PipeWriter IDuplexPipe.Output => writer;

    private byte[] ShortRequest => field ??= new byte[ShortRequestBytes];

    /// <summary>Drops what was not sent. Runs no code of the connection's users, so the caller may hold a lock.</summary>
    /// <param name="abortReason">Kestrel passes null if the client has closed its side. Otherwise the connection is reset.</param>
    public override void Abort(ConnectionAbortedException? abortReason)
    {
        Close(abortReason);
        writer.Stop();
    }

    /// <summary>Sends what was written, and closes the connection.</summary>
    public override async ValueTask DisposeAsync()
    {
        await received.Reader.CompleteAsync();
        await writer.CompleteAsync();
        await ended;
        closed.Dispose();
        await base.DisposeAsync();
    }

    private static bool IsEnd(Exception fault) => fault is SocketException or ObjectDisposedException;

    private async Task ReceiveAsync()
    {
        Exception? failure = null;
        try
        {
            var shortReads = 0L;
            for (var wantedBytes = SmallReadBytes; closedBy is null;)
            {
                // An empty read waits without a buffer, but costs another system call.
                var expectsShort = shortReads >= ShortReadsMin;
                var count = await socket.ReceiveAsync(expectsShort ? ShortRequest.AsMemory() : Memory<byte>.Empty);

                // Other work goes first. The runtime reports ready sockets for only 15 ms in each round of the thread pool's queue, so
                // handling requests in that time would delay all other sockets by many rounds.
                if (ThreadPool.PendingWorkItemCount > 0)
                    await Task.Yield();
                var buffer = received.Writer.GetMemory(wantedBytes);
                if (expectsShort)
                    ShortRequest.AsMemory(0, count).CopyTo(buffer);
                else
                    count = await socket.ReceiveAsync(buffer[..Math.Min(buffer.Length, largeReadBytes)]);
                if (count == 0)
                    break;
                received.Writer.Advance(count);
                shortReads = count < ShortRequestBytes ? shortReads + 1 : 0;
                wantedBytes = count < SmallReadBytes ? SmallReadBytes : largeReadBytes;
                if (await receiver.FlushAsync(received.Writer) is { IsCompleted: true } or { IsCanceled: true })
                    break;
            }
        }
        catch (Exception fault) when (IsEnd(fault))
        {
            failure = new ConnectionResetException(fault.Message, fault);
        }
        finally
        {
            await received.Writer.CompleteAsync(closedBy ?? failure);
            await closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task SendAsync()
    {
        try
        {
            await writer.RunAsync(socket);
        }
        catch (Exception fault) when (IsEnd(fault))
        {
            Close(new(fault.Message, fault));
        }
        finally
        {
            Close(failure: null);
            received.Writer.CancelPendingFlush();
        }
    }

    /// <summary>The first call counts.</summary>
    private void Close(ConnectionAbortedException? failure)
    {
        if (Interlocked.CompareExchange(ref closedBy, failure ?? new("The server has closed the connection."), null) is not null)
            return;
        if (failure is not null)
        {
            socket.Close(timeout: 0);
            return;
        }

        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // The client has reset the connection.
        }

        socket.Dispose();
    }
}
