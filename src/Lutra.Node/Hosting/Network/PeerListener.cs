using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Lutra.Tls;

namespace Lutra.Node.Hosting.Network;

/// <summary>
/// Listens for peer connections and answers any other request with 404. For nodes without a web server, and for a separate peer address.
/// Closes connections that exceed the time or size of <see cref="UpgradeHandshake"/>.
/// </summary>
internal sealed class PeerListener : IDisposable
{
    /// <summary>The maximum number of connections that have not sent their request yet; beyond it the oldest is closed.</summary>
    private const int UnclassifiedMax = 64;

    private readonly Func<Stream, string, PeerProof, Task> accept;
    private readonly PeerTls? tls;
    private readonly Action<string> refused;
    private readonly CancellationTokenSource stopping = new();
    private readonly List<Socket> sockets = [];
    private readonly Lock gate = new();
    private readonly LinkedList<Socket> unclassified = new();
    private string? lastRefusal;

    private PeerListener(Func<Stream, string, PeerProof, Task> accept, PeerTls? tls, Action<string> refused) =>
        (this.accept, this.tls, this.refused) = (accept, tls, refused);

    /// <summary>The bound port, which matters if port 0 was requested.</summary>
    public int Port { get; private set; }

    /// <summary>Binds the address and accepts connections.</summary>
    /// <param name="address">host:port; "localhost" means both loopback addresses, 0.0.0.0 and [::] all addresses.</param>
    /// <param name="accept">
    /// Takes a stream that carries frames, the other end's address for messages, and what its certificate proved. The connection is closed
    /// when the task ends.
    /// </param>
    /// <param name="tls">Null: no TLS.</param>
    /// <param name="refused">Receives a line for each peer that failed the TLS handshake.</param>
    /// <exception cref="PeerListenException">The address cannot be bound.</exception>
    /// <exception cref="FormatException">The address is invalid.</exception>
    public static PeerListener Start(string address, Func<Stream, string, PeerProof, Task> accept, PeerTls? tls, Action<string> refused)
    {
        var listener = new PeerListener(accept, tls, refused);
        try
        {
            listener.Bind(HostAndPort.Parse(address));
        }
        catch (SocketException fault)
        {
            listener.Dispose();
            throw new PeerListenException(address, fault);
        }

        foreach (var socket in listener.sockets)
            listener.RunAccepting(socket);
        return listener;
    }

    public void Dispose()
    {
        stopping.Cancel();
        foreach (var socket in sockets)
            socket.Dispose();
        lock (gate)
        {
            foreach (var socket in unclassified)
                socket.Dispose();
        }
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
            Bind(literal);
        else
            Bind(Dns.GetHostAddresses(address.Host)[0]);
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
        var socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        sockets.Add(socket);
        if (ip.Equals(IPAddress.IPv6Any))
            socket.DualMode = true;
        socket.Bind(new IPEndPoint(ip, Port));
        socket.Listen();
        Port = ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>Unexpected exceptions end the process, because they are thrown on a pool thread.</summary>
    private async void RunAccepting(Socket listening)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                RunServing(await listening.AcceptAsync(stopping.Token));
            }
            catch (Exception fault) when (fault is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // The connection broke before it was accepted, or there are too many open files: retries after a pause.
                await Task.Delay(TimeSpan.FromMilliseconds(10), CancellationToken.None);
            }
        }
    }

    private async void RunServing(Socket socket)
    {
        var place = Enter(socket);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        try
        {
            PeerSockets.Configure(socket);
            var remote = socket.RemoteEndPoint?.ToString() ?? "?";
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
            deadline.CancelAfter(UpgradeHandshake.Timeout);
            var proof = PeerProof.Anybody;
            if (tls is not null)
            {
                var secured = new SslStream(stream, leaveInnerStreamOpen: false);
                stream = secured;
                proof = await SecureAsync(secured, tls, remote, deadline.Token);
            }

            var isPeer = proof is { Fault: null } && await ClassifyAsync(stream, deadline.Token);
            Leave(place);
            if (isPeer)
                await accept(stream, remote, proof!);
        }
        catch (Exception fault) when (fault is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The peer closed the connection, was too slow, or was replaced by a newer connection.
            Leave(place);
        }
        finally
        {
            await stream.DisposeAsync();
        }
    }

    /// <returns>What the other end proved; null if the TLS handshake failed.</returns>
    private async Task<PeerProof?> SecureAsync(SslStream stream, PeerTls tls, string remote, CancellationToken cancellationToken)
    {
        PeerProof? proof = null;
        try
        {
            await stream.AuthenticateAsServerAsync(tls.Answer(judged => proof = judged), cancellationToken);
            return proof;
        }
        catch (Exception fault) when (fault is System.Security.Authentication.AuthenticationException or IOException)
        {
            Refuse($"Refused a peer at {remote[..remote.LastIndexOf(':')]}: {proof?.Fault?.TrimEnd('.') ?? $"the TLS handshake failed ({fault.Message.TrimEnd('.')})"}.");
            return null;
        }
    }

    /// <summary>Reports a repeated refusal once.</summary>
    private void Refuse(string line)
    {
        if (Interlocked.Exchange(ref lastRefusal, line) != line)
            refused(line);
    }

    private static async Task<bool> ClassifyAsync(Stream stream, CancellationToken cancellationToken)
    {
        // A peer sends nothing after its request until it has the answer.
        var isPeer = await UpgradeHandshake.ReadHeadAsync(stream, cancellationToken) is ({ } head, []) && UpgradeHandshake.IsRequest(head);
        await stream.WriteAsync(isPeer ? UpgradeHandshake.Accepted : UpgradeHandshake.NotFound, cancellationToken);
        return isPeer;
    }

    private LinkedListNode<Socket> Enter(Socket socket)
    {
        lock (gate)
        {
            if (unclassified.Count >= UnclassifiedMax)
            {
                unclassified.First!.Value.Dispose();
                unclassified.RemoveFirst();
            }

            return unclassified.AddLast(socket);
        }
    }

    private void Leave(LinkedListNode<Socket> place)
    {
        lock (gate)
        {
            if (place.List is not null)
                unclassified.Remove(place);
        }
    }
}
