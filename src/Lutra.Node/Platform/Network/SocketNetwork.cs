using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Lutra.Abstractions;
using Lutra.Abstractions.Threading;
using Lutra.Node.Peers.Links;
using Lutra.Tls;

namespace Lutra.Node.Platform.Network;

/// <summary>Peer connections over TCP, dialled by this node or passed on by a listener or web server.</summary>
/// <param name="tls">Null: no TLS.</param>
internal sealed class SocketNetwork(IPeerTls? tls = null) : INetwork, IDisposable
{
    private readonly ConcurrentDictionary<IConnection, bool> connections = [];
    private readonly CancellationTokenSource stopping = new();

    /// <summary>Whether an address may be dialled without TLS although there is a certificate. Called from any thread.</summary>
    public Func<string, bool>? AllowsCleartext { get; init; }

    /// <summary>Takes what the handlers throw. All other trouble of a connection, also the lack of a thread, only ends it.</summary>
    public Boundary Boundary { get; init; } = Boundary.Unowned;

    public void Dial(string address, IConnectionHandler handler)
    {
        try
        {
            Boundary.StartThread("lutra peer", () => RunDial(address, handler));
        }
        catch (IOException fault)
        {
            handler.Closed(null, CloseReason.Failed, fault.Message);
        }
    }

    /// <summary>
    /// Takes over a stream that already carries frames. The task completes when the connection has ended and the stream is closed; errors
    /// are reported to <paramref name="handler"/>.
    /// </summary>
    /// <exception cref="IOException">No thread can be started. The caller closes the stream.</exception>
    public Task AcceptAsync(Stream stream, string remote, IConnectionHandler handler)
    {
        if (stream is not PeerStream socket)
            return Boundary.ObserveAsync(RunUpgradedAsync(new StreamConnection(stream, remote, handler)));
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Boundary.StartThread("lutra peer", () => Run(new SocketConnection(socket, remote, handler, Boundary), first: default, ended));
        return ended.Task;
    }

    /// <summary>Closes all connections; new ones can still be opened.</summary>
    public void CloseAll()
    {
        foreach (var connection in connections.Keys)
            connection.Close();
    }

    public void Dispose()
    {
        stopping.Cancel();
        CloseAll();
    }

    private void RunDial(string address, IConnectionHandler handler)
    {
        PeerStream stream;
        byte[] behind;
        try
        {
            (stream, behind) = Open(address);
        }
        catch (SocketException fault)
        {
            var refused = fault.SocketErrorCode == SocketError.ConnectionRefused;
            handler.Closed(null, refused ? CloseReason.Refused : CloseReason.Failed, refused ? $"connection refused by {address}" : fault.Message);
            return;
        }
        catch (OperationCanceledException)
        {
            handler.Closed(null, CloseReason.Failed, stopping.IsCancellationRequested ? "this node is stopping" : $"the connection to {address} timed out");
            return;
        }
        catch (Exception fault)
        {
            var reason = fault.InnerException is AuthenticationException ? CloseReason.Untrusted : CloseReason.Failed;
            handler.Closed(null, reason, fault.Message);
            return;
        }

        Run(new SocketConnection(stream, address, handler, Boundary), behind);
    }

    private async Task RunUpgradedAsync(StreamConnection connection)
    {
        Add(connection);
        await connection.RunAsync().ConfigureAwait(false);
        Remove(connection);
    }

    private void Run(SocketConnection connection, ReadOnlySpan<byte> first, TaskCompletionSource? ended = null)
    {
        Add(connection);
        connection.Run(first);
        Remove(connection);
        ended?.SetResult();
    }

    private (PeerStream Stream, byte[] Behind) Open(string address)
    {
        // Cleartext comes first, because a TLS listener refuses it at once.
        try
        {
            if (tls is not null && (tls.AllowsCleartext || AllowsCleartext?.Invoke(address) == true))
                return Open(address, security: null);
        }
        catch (IOException)
        {
            // The peer has finished the migration.
        }

        return Open(address, tls);
    }

    private (PeerStream Stream, byte[] Behind) Open(string address, IPeerTls? security)
    {
        var (target, deadlineMillis) = (HostAndPort.Parse(address), UpgradeHandshake.DeadlineMillis);
        var stream = new PeerStream(HostConnector.Connect(target.Host, target.Port, PeerSockets.Configure, deadlineMillis, stopping.Token), deadlineMillis);
        using var abort = stopping.Token.Register(stream.Abort);
        try
        {
            if (security is not null)
                Secure(stream.Secure(), security.Dial(target.Host, stream.DependOn), address);
            if (Ask(stream, address) is not var (head, behind))
            {
                throw new IOException($"The peer handshake with {address} failed; " + (security is null
                    ? "that node may be stopped, or if it uses TLS, this node needs the peer secret or peer certificates too."
                    : "if it refused this node's certificate, its log says why."));
            }

            if (!UpgradeHandshake.IsAccepted(head))
                throw new IOException($"{address} is not a Lutra peer address: it responded '{UpgradeHandshake.FirstLine(head)}'.");

            stream.HandshakeCompleted();
            return (stream, behind);
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    private (string Head, byte[] Behind)? Ask(PeerStream stream, string address)
    {
        try
        {
            stream.Write(UpgradeHandshake.Request(prefix: "", address));
            stream.Flush();
            return UpgradeHandshake.ReadHead(stream);
        }
        catch (IOException) when (tls is not null)
        {
            // With TLS 1.3, a refused certificate ends the connection only after the handshake.
            return null;
        }
    }

    private static void Secure(SslStream stream, SslClientAuthenticationOptions how, string address)
    {
        try
        {
            // Lets a port that is shared with clients recognise a peer by its ClientHello. Servers still select HTTP/1.1.
            how.ApplicationProtocols!.Add(new SslApplicationProtocol(UpgradeHandshake.Protocol));
            stream.AuthenticateAsClient(how);
        }
        catch (Exception fault) when (fault is AuthenticationException or IOException)
        {
            throw new IOException($"The TLS handshake with {address} failed: {fault.Message} {fault.InnerException?.Message}".TrimEnd(), fault);
        }
    }

    private void Add(IConnection connection)
    {
        connections[connection] = true;
        if (stopping.IsCancellationRequested)
            connection.Close();
    }

    private void Remove(IConnection connection) => connections.TryRemove(connection, out _);
}
