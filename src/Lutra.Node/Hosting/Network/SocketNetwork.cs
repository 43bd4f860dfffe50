using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Lutra.Node.Peers;
using Lutra.Tls;

namespace Lutra.Node.Hosting.Network;

/// <summary>Peer connections over TCP, dialled by this node or passed on by a listener or web server.</summary>
/// <param name="tls">Null: no TLS.</param>
/// <param name="pathPrefix">The path under which the peers' web servers host the node, such as "/lutra"; usually empty.</param>
internal sealed class SocketNetwork(PeerTls? tls = null, string pathPrefix = "") : INetwork, IDisposable
{
    private readonly Lock gate = new();
    private readonly HashSet<StreamConnection> connections = [];
    private readonly CancellationTokenSource stopping = new();

    // On the thread pool, because resolving a name may block and the caller is the node's loop.
    public void Dial(string address, IConnectionHandler handler) => ThreadPool.UnsafeQueueUserWorkItem(
        static call => call.Network.RunDial(call.Address, call.Handler), (Network: this, Address: address, Handler: handler), preferLocal: false);

    /// <summary>
    /// Takes over a stream that already carries frames. The task completes when the connection has ended and the stream is closed; errors
    /// are reported to <paramref name="handler"/>.
    /// </summary>
    public Task AcceptAsync(Stream stream, string remote, IConnectionHandler handler)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        RunAccepted(stream, remote, handler, ended);
        return ended.Task;
    }

    /// <summary>Closes all connections; new ones can still be opened.</summary>
    public void CloseAll()
    {
        StreamConnection[] open;
        lock (gate)
            open = [.. connections];
        foreach (var connection in open)
            connection.Close();
    }

    public void Dispose()
    {
        stopping.Cancel();
        CloseAll();
    }

    /// <summary>Unexpected exceptions end the process, because they are thrown on a pool thread.</summary>
    private async void RunDial(string address, IConnectionHandler handler)
    {
        Stream stream;
        byte[] behind;
        try
        {
            (stream, behind) = await OpenAsync(address);
        }
        catch (SocketException fault)
        {
            var refused = fault.SocketErrorCode == SocketError.ConnectionRefused;
            handler.Closed(null, refused ? CloseReason.Refused : CloseReason.Failed, refused ? $"connection refused by {address}" : fault.Message);
            return;
        }
        catch (Exception fault) when (fault is IOException or FormatException or AuthenticationException)
        {
            handler.Closed(null, CloseReason.Failed, fault.Message);
            return;
        }
        catch (OperationCanceledException)
        {
            handler.Closed(null, CloseReason.Failed, stopping.IsCancellationRequested ? "this node is "
                + "stopping" : $"the connection to {address} "
                + "timed out");
            return;
        }

        await CarryAsync(stream, address, handler, behind);
    }

    private async void RunAccepted(Stream stream, string remote, IConnectionHandler handler, TaskCompletionSource ended)
    {
        await CarryAsync(stream, remote, handler, first: default);
        ended.SetResult();
    }

    private async Task<(Stream Stream, byte[] Behind)> OpenAsync(string address)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        deadline.CancelAfter(UpgradeHandshake.Timeout);
        var target = HostAndPort.Parse(address);
        var socket = await HostConnector.ConnectAsync(target.Host, target.Port, PeerSockets.Configure, deadline.Token);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        try
        {
            if (tls is not null)
            {
                var secured = new SslStream(stream, leaveInnerStreamOpen: false);
                stream = secured;
                await SecureAsync(secured, tls.Dial(target.Host), address, deadline.Token);
            }

            if (await AskAsync(stream, address, deadline.Token) is not var (head, behind))
            {
                throw new IOException($"The peer handshake with {address} failed; " + (tls is null
                    ? "if it uses TLS, this node needs peer certificates too."
                    : "if it refused this node's certificate, its log says why."));
            }

            if (!UpgradeHandshake.IsAccepted(head))
                throw new IOException($"{address} is not a Lutra peer address: it responded '{UpgradeHandshake.FirstLine(head)}'.");

            return (stream, behind);
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private async Task<(string Head, byte[] Behind)?> AskAsync(Stream stream, string address, CancellationToken cancellationToken)
    {
        try
        {
            await stream.WriteAsync(UpgradeHandshake.Request(pathPrefix, address), cancellationToken);
            return await UpgradeHandshake.ReadHeadAsync(stream, cancellationToken);
        }
        catch (IOException) when (tls is not null)
        {
            // With TLS 1.3, a refused certificate ends the connection only after the handshake.
            return null;
        }
    }

    private static async Task SecureAsync(SslStream stream, SslClientAuthenticationOptions how, string address, CancellationToken cancellationToken)
    {
        try
        {
            await stream.AuthenticateAsClientAsync(how, cancellationToken);
        }
        catch (Exception fault) when (fault is AuthenticationException or IOException)
        {
            throw new IOException($"The TLS handshake with {address} failed: {fault.Message} {fault.InnerException?.Message}".TrimEnd(), fault);
        }
    }

    private async Task CarryAsync(Stream stream, string remote, IConnectionHandler handler, ReadOnlyMemory<byte> first)
    {
        var connection = new StreamConnection(stream, remote, handler);
        lock (gate)
            connections.Add(connection);
        if (stopping.IsCancellationRequested)
            connection.Close();
        await connection.RunAsync(first);
        lock (gate)
            connections.Remove(connection);
    }
}
