using System.Net;
using System.Net.Sockets;

namespace Lutra.Bench.Neighbours;

/// <summary>
/// A loopback connection that discards responses. It throws nothing: with HttpClient, the exceptions of a thousand cancelled calls stall the
/// generator for seconds, and the nodes see little load.
/// </summary>
/// <param name="pause">Awaited before each read and write.</param>
internal abstract class RawConnection(int port, Func<Task> pause) : IDisposable
{
    protected const int ChunkBytes = 32 * 1024;

    private readonly Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private volatile bool isClosed;

    public bool IsClosed => isClosed;

    /// <param name="reads">False to leave the response unread until the call is cancelled.</param>
    /// <returns>Whether a whole response arrived that is no refusal.</returns>
    public abstract Task<bool> CallAsync(Request request, bool reads, CancellationToken cancellationToken);

    public virtual void Dispose()
    {
        isClosed = true;
        socket.Dispose();
    }

    protected Task ConnectAsync() => RunAsync(default, operation =>
    {
        operation.RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, port);
        return socket.ConnectAsync(operation);
    });

    protected async Task WriteAsync(Memory<byte> bytes)
    {
        while (!bytes.IsEmpty && !IsClosed)
            bytes = bytes[await RunAsync(bytes[..Math.Min(bytes.Length, ChunkBytes)], socket.SendAsync)..];
    }

    /// <returns>Zero once the connection is closed.</returns>
    protected Task<int> ReadAsync(Memory<byte> buffer) => RunAsync(buffer, socket.ReceiveAsync);

    private async Task<int> RunAsync(Memory<byte> buffer, Func<SocketAsyncEventArgs, bool> start)
    {
        await pause();
        if (IsClosed)
            return 0;
        using var operation = new SocketAsyncEventArgs();
        var completed = new TaskCompletionSource();
        operation.Completed += (_, _) => completed.SetResult();
        operation.SetBuffer(buffer);
        try
        {
            if (start(operation))
                await completed.Task;
            else
                await Task.Yield();
        }
        catch (Exception closed) when (IsClosed && closed is ObjectDisposedException or SocketException)
        {
            return 0;
        }

        if (operation.SocketError != SocketError.Success || (operation.BytesTransferred == 0 && !buffer.IsEmpty))
            Dispose();
        return Math.Max(0, operation.BytesTransferred);
    }
}
