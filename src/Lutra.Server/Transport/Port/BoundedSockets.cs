using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Lutra.Node.Admission;
using Lutra.Tls;
using Microsoft.AspNetCore.Connections;

namespace Lutra.Server.Transport.Port;

/// <summary>
/// Accepts sockets only up to a limit. Connections above the <see cref="ConnectionLimit"/> are accepted and then closed; in a burst on a busy
/// machine they could use up the process's file descriptors first. Here the surplus waits in the system's backlog.
/// </summary>
/// <param name="sockets">Binds the addresses.</param>
/// <param name="openMax">The limit for all addresses together, including connections that are being refused.</param>
[SuppressMessage(
    "Design", "CA1001", Justification = "Connections may still release the semaphore after the server was disposed of, and without a wait handle it holds no system resource.")]
internal sealed class BoundedSockets(IConnectionListenerFactory sockets, int openMax) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    // As in Go: a client that vanished is noticed within two and a half minutes.
    private const int KeepAliveSeconds = 15;
    private const int KeepAliveProbes = 9;

    private readonly SemaphoreSlim free = new(openMax);
    private readonly List<IConnectionListener> listeners = [];

    /// <summary>Creates a listening socket. Accepted connections inherit its TCP keepalive.</summary>
    public static Socket Listen(EndPoint endpoint)
    {
        if (endpoint is UnixDomainSocketEndPoint file)
            return SocketFile.Bind(file);
        var socket = ListeningSocket.Bind((IPEndPoint)endpoint);
        try
        {
            TcpKeepAlive.Enable(socket, KeepAliveSeconds, KeepAliveSeconds, KeepAliveProbes);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public bool CanBind(EndPoint endpoint) => endpoint is IPEndPoint or UnixDomainSocketEndPoint;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var listener = await sockets.BindAsync(endpoint, cancellationToken);
        listeners.Add(listener);
        return new Listener(listener, free);
    }

    /// <summary>Closes the listening sockets of some addresses. Accepted connections stay open.</summary>
    public Task StopAcceptingAsync(Func<EndPoint, bool> includes) => Task.WhenAll(
        listeners.Where(listener => includes(listener.EndPoint)).Select(listener => listener.UnbindAsync().AsTask()));

    private sealed class Listener(IConnectionListener inner, SemaphoreSlim free) : IConnectionListener
    {
        private readonly CancellationTokenSource unbound = new();

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            try
            {
                await free.WaitAsync(unbound.Token);
            }
            catch (OperationCanceledException)
            {
                return null;
            }

            ConnectionContext? connection = null;
            try
            {
                connection = await inner.AcceptAsync(cancellationToken);
                connection?.ConnectionClosed.UnsafeRegister(static gate => ((SemaphoreSlim)gate!).Release(), free);
                return connection;
            }
            finally
            {
                if (connection is null)
                    free.Release();
            }
        }

        // Kestrel calls this more than once.
        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            await unbound.CancelAsync();
            await inner.UnbindAsync(cancellationToken);
        }

        public async ValueTask DisposeAsync()
        {
            await unbound.CancelAsync();
            await inner.DisposeAsync();
        }
    }
}
