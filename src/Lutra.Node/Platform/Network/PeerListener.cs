using System.Net;
using System.Net.Sockets;
using Lutra.Abstractions;
using Lutra.Abstractions.Threading;
using Lutra.Tls;

namespace Lutra.Node.Platform.Network;

/// <summary>Listens for peer connections on threads of its own. For nodes without a web server, and for a separate peer address.</summary>
internal sealed class PeerListener : IDisposable
{
    private readonly PeerAcceptor acceptor;
    private readonly List<Socket> sockets = [];
    private volatile bool isDisposed;

    private PeerListener(PeerAcceptor acceptor) => this.acceptor = acceptor;

    /// <summary>The bound port, which matters if port 0 was requested.</summary>
    public int Port { get; private set; }

    /// <summary>The loopback address that was bound for a host name other than localhost, or null.</summary>
    public IPAddress? LoopbackOfName { get; private set; }

    /// <summary>Binds the address and accepts connections.</summary>
    /// <param name="address">host:port; "localhost" means both loopback addresses, 0.0.0.0 and [::] all addresses.</param>
    /// <param name="accept">
    /// Takes a stream that carries frames, the other end's address for messages, and what its certificate proved. The connection is closed
    /// when the task ends.
    /// </param>
    /// <param name="tls">Null: no TLS.</param>
    /// <param name="refused">Receives a line for each peer that failed the TLS handshake.</param>
    /// <exception cref="PeerListenException">The address cannot be bound.</exception>
    /// <exception cref="IOException">No thread can be started.</exception>
    /// <exception cref="FormatException">The address is invalid.</exception>
    public static PeerListener Start(
        string address, Func<Stream, string, PeerProof, Task> accept, IPeerTls? tls, Action<string> refused,
        Action<string>? peerFailed = null)
    {
        var listener = new PeerListener(new PeerAcceptor(accept, tls is null ? null : tls.Answer, refused)
        {
            AllowsCleartext = tls is { AllowsCleartext: true },
            PeerFailed = peerFailed,
        });
        try
        {
            listener.Bind(HostAndPort.Parse(address));
            foreach (var socket in listener.sockets)
                Boundary.Unowned.StartThread("lutra accept", () => listener.AcceptAll(socket));
            return listener;
        }
        catch (SocketException fault)
        {
            listener.Dispose();
            throw new PeerListenException(address, fault);
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        isDisposed = true;
        foreach (var socket in sockets)
            socket.Dispose();
        acceptor.Dispose();
    }

    private void Bind(HostAndPort address)
    {
        Port = address.Port;
        if (address.Host == "localhost")
        {
            Bind(IPAddress.Loopback);
            if (Socket.OSSupportsIPv6)
                BindWhereItExists(IPAddress.IPv6Loopback);
        }
        else if (IPAddress.TryParse(address.Host, out var literal))
        {
            Bind(literal);
        }
        else
        {
            var resolved = Dns.GetHostAddresses(address.Host)[0];
            Bind(resolved);
            if (IPAddress.IsLoopback(resolved) && !address.Host.Split('.')[^1].Equals("localhost", StringComparison.OrdinalIgnoreCase))
                LoopbackOfName = resolved;
        }
    }

    private void BindWhereItExists(IPAddress ip)
    {
        try
        {
            Bind(ip);
        }
        catch (SocketException fault) when (fault.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported)
        {
            // Containers often have no IPv6; the other loopback address is bound.
        }
    }

    private void Bind(IPAddress ip)
    {
        var socket = ListeningSocket.Bind(new IPEndPoint(ip, Port));
        try
        {
            socket.Listen();
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        sockets.Add(socket);
        Port = ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    private void AcceptAll(Socket listening) => acceptor.AcceptUntil(() => isDisposed, () => acceptor.Take(listening.Accept()));
}
