using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Lutra.Server.Transport.Sockets;

/// <summary>Accepts the connections of clients at one address. It owns the socket and the pool.</summary>
/// <param name="unreadBytesMax">What a client may send before it is read.</param>
internal class ClientListener(Socket listening, MemoryPool<byte> memory, int unreadBytesMax) : IConnectionListener
{
    private volatile bool isUnbound;

    public EndPoint EndPoint { get; } = listening.LocalEndPoint!;

    protected Socket Listening => listening;

    protected bool IsUnbound => isUnbound;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await NextAsync(cancellationToken) is { } socket)
        {
            try
            {
                return new ClientSocket(socket, memory, unreadBytesMax);
            }
            catch (SocketException)
            {
                socket.Dispose(); // Reset while it was queued.
            }
        }

        return null;
    }

    /// <summary>Connections that were accepted are still served.</summary>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        isUnbound = true;
        listening.Dispose();
        return ValueTask.CompletedTask;
    }

    public virtual async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        memory.Dispose();
    }

    /// <summary>The next client; null once the address is unbound.</summary>
    protected virtual async ValueTask<Socket?> NextAsync(CancellationToken cancellationToken)
    {
        while (!isUnbound)
        {
            try
            {
                return await listening.AcceptAsync(cancellationToken);
            }
            catch (Exception fault) when (fault is SocketException or ObjectDisposedException)
            {
                // The address was unbound, the connection broke before it was accepted, or there are too many open files.
                await Task.Delay(TimeSpan.FromMilliseconds(10), cancellationToken);
            }
        }

        return null;
    }
}
