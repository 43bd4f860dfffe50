using System.Net;
using System.Net.Sockets;

namespace Lutra.Cli.Commands.Dev.Network;

/// <summary>Forwards a node's peer port to its client port, so that the connections of its peers can be cut or delayed.</summary>
internal sealed class PeerProxy : IDisposable
{
    /// <summary>Far more than nine nodes need.</summary>
    private const int ConnectionsMax = 256;
    private const int PieceBytes = 64 * 1024;
    private const int PiecesMax = 1024;

    private readonly Lock gate = new();
    private readonly List<TcpListener> listeners = [];
    private readonly Dictionary<TcpClient, int?> open = [];
    private readonly int target;
    private readonly Func<int?, bool> mayPass;
    private readonly Func<int?, int> delayOf;
    private readonly Func<int, int?> numberOf;

    /// <param name="port">The port that peers connect to.</param>
    /// <param name="target">The port that connections are forwarded to.</param>
    /// <param name="mayPass">Whether a node's connections are allowed. Null stands for a dialer that is not known yet.</param>
    /// <param name="delayOf">The milliseconds by which a node's connections are delayed in each direction.</param>
    /// <param name="numberOf">Maps a peer port to its node, or to null.</param>
    /// <exception cref="IOException">The port is in use.</exception>
    public PeerProxy(int port, int target, Func<int?, bool> mayPass, Func<int?, int> delayOf, Func<int, int?> numberOf)
    {
        this.target = target;
        this.mayPass = mayPass;
        this.delayOf = delayOf;
        this.numberOf = numberOf;
        Port = port;
        foreach (var loopback in (IPAddress[])[IPAddress.Loopback, IPAddress.IPv6Loopback])
            Listen(loopback);
    }

    public int Port { get; }

    /// <summary>Closes the connections that are no longer allowed.</summary>
    public void Check()
    {
        lock (gate)
        {
            foreach (var (connection, from) in open)
            {
                if (!mayPass(from))
                    connection.Close();
            }
        }
    }

    public void Dispose()
    {
        foreach (var listener in listeners)
            listener.Dispose();
        lock (gate)
        {
            foreach (var connection in open.Keys)
                connection.Close();
        }
    }

    private void Listen(IPAddress loopback)
    {
        var listener = new TcpListener(loopback, Port);
        try
        {
            listener.Start();
        }
        catch (SocketException fault) when (fault.SocketErrorCode is SocketError.AddressFamilyNotSupported or SocketError.AddressNotAvailable && loopback == IPAddress.IPv6Loopback)
        {
            listener.Dispose();
            return;
        }
        catch (SocketException fault)
        {
            listener.Dispose();
            throw new IOException($"Port {Port} cannot be used: {fault.Message}.", fault);
        }

        listeners.Add(listener);
        _ = AcceptAsync(listener);
    }

    private async Task AcceptAsync(TcpListener listener)
    {
        try
        {
            while (true)
                _ = PassAsync(await listener.AcceptTcpClientAsync());
        }
        catch (Exception fault) when (fault is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // Disposed, or the listener failed. The node is then cut off.
        }
    }

    private async Task PassAsync(TcpClient from)
    {
        using var to = new TcpClient();
        try
        {
            if (!Keep(from, null))
                return;
            await to.ConnectAsync(IPAddress.Loopback, target);
            from.NoDelay = to.NoDelay = true;
            await PassOnAsync(from, to);
        }
        catch (Exception fault) when (fault is IOException or SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The node is down, the connection was cut, or one side closed it. After an orderly close, the dialer would suspect TLS.
            from.Client?.Close(timeout: 0);
        }
        finally
        {
            lock (gate)
                open.Remove(from);
            from.Dispose();
        }
    }

    /// <summary>Forwards both directions, and stops if the dialer turns out to be a node that is cut off.</summary>
    private async Task PassOnAsync(TcpClient from, TcpClient to)
    {
        var detector = new DialerDetector(numberOf);
        int? dialer = null;
        await Task.WhenAny(
            CopyAsync(from, to, () => delayOf(dialer), piece => detector.Read(piece) is not { } number || Keep(from, dialer = number)),
            CopyAsync(to, from, () => delayOf(dialer), _ => true));
    }

    /// <summary>Keeps reading while earlier pieces wait, so that their delays do not add up.</summary>
    private static async Task CopyAsync(TcpClient from, TcpClient to, Func<int> delayMillis, Func<byte[], bool> isAllowed)
    {
        var buffer = new byte[PieceBytes];
        var writes = new Queue<Task>();
        var last = Task.CompletedTask;
        while (buffer[..await from.GetStream().ReadAsync(buffer)] is [_, ..] piece && isAllowed(piece))
        {
            writes.Enqueue(last = WriteAsync(piece, Task.WhenAll(last, Task.Delay(delayMillis()))));
            if (writes.Count > PiecesMax)
                await writes.Dequeue();
        }

        await last;

        async Task WriteAsync(byte[] piece, Task due)
        {
            await due;
            await to.GetStream().WriteAsync(piece);
        }
    }

    private bool Keep(TcpClient connection, int? number)
    {
        lock (gate)
        {
            if (open.Count >= ConnectionsMax && !open.ContainsKey(connection))
                return false;
            open[connection] = number;
            return mayPass(number);
        }
    }
}
