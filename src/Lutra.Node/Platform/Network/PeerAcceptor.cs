using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Lutra.Abstractions;
using Lutra.Abstractions.Threading;
using Lutra.Tls;

namespace Lutra.Node.Platform.Network;

/// <summary>
/// Performs the TLS and upgrade handshakes on accepted sockets, each on its own thread, and passes peers on. Answers any other request
/// with 404, and closes connections that exceed the time or size of <see cref="UpgradeHandshake"/>.
/// </summary>
/// <param name="accept">Takes a <see cref="PeerStream"/>, the remote address and what its certificate proved, until the task ends.</param>
/// <param name="tls">Creates the TLS options of a connection, like <see cref="PeerTls.Answer"/>; null: no TLS.</param>
/// <param name="refused">Receives a line for each peer that failed the TLS handshake.</param>
/// <param name="connectionsMax">Peers beyond this number are disconnected.</param>
internal sealed class PeerAcceptor(
    Func<Stream, string, PeerProof, Task> accept, Func<Action<PeerProof>, SslServerAuthenticationOptions>? tls, Action<string> refused,
    int connectionsMax = int.MaxValue) : IDisposable
{
    /// <summary>The maximum number of handshakes in progress; beyond it the oldest is aborted.</summary>
    public const int HandshakesMax = 64;

    private readonly Lock gate = new();
    private readonly List<PeerStream> handshakes = [];
    private readonly HashSet<PeerStream> established = [];
    private string? lastRefusal;
    private bool isDisposed;

    /// <inheritdoc cref="IPeerTls.AllowsCleartext"/>
    public bool AllowsCleartext { get; init; }

    /// <summary>Receives the host of each peer that failed the handshake.</summary>
    public Action<string>? PeerFailed { get; init; }

    /// <summary>Whatever goes wrong with one connection, the others and the listener go on.</summary>
    private Boundary Boundary => new(failure => Refuse($"Could not accept a connection: {failure.Message}"));

    /// <summary>Repeats a step that accepts connections until its listener is closed, and pauses after each error.</summary>
    public void AcceptUntil(Func<bool> isClosed, Action step)
    {
        while (!isClosed())
        {
            try
            {
                step();
            }
            catch (Exception fault)
            {
                // These two mean that the listener was closed, the connection broke before it was accepted, or too many files are open.
                if (fault is not (SocketException or ObjectDisposedException))
                    Boundary.Report(fault);
                Thread.Sleep(10);
            }
        }
    }

    /// <summary>Takes ownership of the socket.</summary>
    public void Take(Socket socket)
    {
        var stream = new PeerStream(socket, UpgradeHandshake.DeadlineMillis);
        lock (gate)
        {
            if (isDisposed)
            {
                stream.Dispose();
                return;
            }

            if (handshakes.Count >= HandshakesMax)
            {
                handshakes[0].Abort();
                handshakes.RemoveAt(0);
            }

            handshakes.Add(stream);
        }

        if (Boundary.TryStartThread("lutra handshake", () => _ = Boundary.ObserveAsync(ServeAsync(socket, stream))) is null)
            Close(stream);
    }

    /// <summary>Aborts all connections.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            foreach (var stream in handshakes.Concat(established))
                stream.Abort();
        }
    }

    private static bool Upgrade(PeerStream stream)
    {
        // A peer sends nothing after its request until it has the response.
        if (UpgradeHandshake.ReadHead(stream) is not ({ } head, []))
            head = null;
        var isPeer = head is not null && UpgradeHandshake.IsRequest(head);
        stream.Write(isPeer ? UpgradeHandshake.Accepted : UpgradeHandshake.NotFound);
        stream.Flush();
        return isPeer;
    }

    /// <summary>Only the cleanup runs on the thread pool.</summary>
    private async Task ServeAsync(Socket socket, PeerStream stream)
    {
        try
        {
            PeerSockets.Configure(socket);
            var remote = socket.RemoteEndPoint?.ToString() ?? "?";
            if (Handshake(stream, HostAndPort.Split(remote).Host) is { } proof && TryEstablish(stream))
                await accept(stream, remote, proof).ConfigureAwait(false);
        }
        catch (Exception fault) when (fault is IOException or SocketException or OperationCanceledException or AuthenticationException or LutraException)
        {
            // The peer closed the connection, timed out or was displaced, or the node does not run.
        }
        finally
        {
            Close(stream);
        }
    }

    private void Close(PeerStream stream)
    {
        lock (gate)
        {
            handshakes.Remove(stream);
            established.Remove(stream);
        }

        stream.Dispose();
    }

    /// <returns>What the other end proved; null if it is not a peer, or failed.</returns>
    private PeerProof? Handshake(PeerStream stream, string host)
    {
        Span<byte> first = stackalloc byte[UpgradeHandshake.HeadBytesMax];
        first = first[..stream.Peek(first)];
        PeerProof? passed = null;
        try
        {
            if (Secure(stream, host, offersTls: first is [PeerStream.TlsHandshake, ..]) is { Fault: null } proof && Upgrade(stream))
                passed = proof;
            return passed;
        }
        finally
        {
            if (passed is null && UpgradeHandshake.IsFromPeer(first))
                PeerFailed?.Invoke(host);
        }
    }

    private bool TryEstablish(PeerStream stream)
    {
        stream.HandshakeCompleted();
        lock (gate)
            return handshakes.Remove(stream) && established.Count < connectionsMax && established.Add(stream);
    }

    /// <returns>What the other end proved; null if the TLS handshake failed.</returns>
    private PeerProof? Secure(PeerStream stream, string host, bool offersTls)
    {
        if (tls is null && offersTls)
        {
            Refuse($"Refused a peer at {host}: it uses TLS, but this address does not.");
            return null;
        }

        if (tls is null || (AllowsCleartext && !offersTls))
            return PeerProof.Anybody;
        PeerProof? proof = null;
        try
        {
            stream.Secure().AuthenticateAsServer(tls(judged => proof = judged));
            stream.DependOn(proof?.Certificate);
            return proof;
        }
        catch (Exception fault) when (fault is AuthenticationException or IOException)
        {
            Refuse($"Refused a peer at {host}: "
                + $"{proof?.Fault?.TrimEnd('.') ?? $"the TLS handshake failed ({fault.Message.TrimEnd('.')})"}.");
            return null;
        }
    }

    /// <summary>Reports a repeated refusal once.</summary>
    private void Refuse(string line)
    {
        if (Interlocked.Exchange(ref lastRefusal, line) != line)
            refused(line);
    }
}
