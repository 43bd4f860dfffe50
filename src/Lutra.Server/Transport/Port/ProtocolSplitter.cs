using System.Buffers;
using Lutra.Node.Platform.Network;
using Lutra.Server.Logging;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Transport.Port;

/// <summary>
/// Lets HTTP/1.1 and HTTP/2 share one cleartext address, which Kestrel cannot do. HTTP/2 is recognised by the first three bytes of its
/// preface; two would also match PROPFIND. Cleartext at a TLS address, and TLS at a cleartext one, is answered with an explanation.
/// </summary>
/// <param name="serveHttp2">Serves HTTP/2 without TLS.</param>
/// <param name="classifyTimeout">How long a client may stay silent, or keep a refused connection open. Kestrel's own timeouts start only
/// later.</param>
/// <param name="unclassifiedMax">The maximum number of silent connections.</param>
internal sealed class ProtocolSplitter(
    ConnectionDelegate serveHttp2, TimeSpan classifyTimeout, int unclassifiedMax, TimeProvider time, ILogger logger)
{
    private const int PrefaceLength = 3;

    private readonly LogInterval silentWarnings = new(time);
    private readonly LogInterval tlsNotes = new(time);
    private int unclassified;

    private enum Protocol
    {
        Http1,
        Http2,
        Tls,
        Unknown,
    }

    /// <param name="serveTls">Null if the address does not accept TLS. ALPN negotiates the protocol.</param>
    /// <param name="serveHttp1">Null if the address does not accept cleartext.</param>
    public ConnectionDelegate Use(ConnectionDelegate? serveTls, ConnectionDelegate? serveHttp1) =>
        connection => HandleAsync(serveTls, serveHttp1, connection);

    private static ReadOnlySpan<byte> Preface => "PRI"u8;

    private async Task HandleAsync(ConnectionDelegate? serveTls, ConnectionDelegate? serveHttp1, ConnectionContext connection)
    {
        switch (await ClassifyAsync(connection))
        {
            case Protocol.Tls when serveTls is not null:
                await serveTls(connection);
                break;
            case Protocol.Tls:
                if (tlsNotes.TryBegin())
                    logger.TlsOnCleartextAddress(connection.RemoteEndPoint?.ToString());
                await SayAsync(connection, WrongProtocolAnswer.SpeakClear);
                break;
            case Protocol.Http1 or Protocol.Http2 when serveHttp1 is null:
                await SayAsync(connection, WrongProtocolAnswer.SpeakTls);
                break;
            case Protocol.Http1:
                await serveHttp1(connection);
                break;
            case Protocol.Http2:
                await serveHttp2(connection);
                break;
            default:
                connection.Abort(new ConnectionAbortedException("The client sent nothing that identifies its protocol."));
                break;
        }
    }

    private async Task SayAsync(ConnectionContext connection, string answer)
    {
        using var timeout = new CancellationTokenSource(classifyTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, Stopping(connection));
        await WrongProtocolAnswer.WriteAsync(connection, answer, either.Token);
    }

    // Cancelled when the server stops, so that silent connections do not delay it until their timeout.
    private static CancellationToken Stopping(ConnectionContext connection) =>
        connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;

    private async ValueTask<Protocol> ClassifyAsync(ConnectionContext connection)
    {
        try
        {
            if (connection.Transport.Input.TryRead(out var early) && Decide(connection, early) is { } known)
                return known;
        }
        catch (Exception broken) when (broken is IOException or ConnectionAbortedException)
        {
            return Protocol.Unknown;
        }

        if (Interlocked.Increment(ref unclassified) > unclassifiedMax)
        {
            Interlocked.Decrement(ref unclassified);
            if (silentWarnings.TryBegin())
                logger.TooManySilentConnections(connection.RemoteEndPoint?.ToString(), unclassifiedMax);
            return Protocol.Unknown;
        }

        try
        {
            return await WaitAsync(connection);
        }
        finally
        {
            Interlocked.Decrement(ref unclassified);
        }
    }

    private async ValueTask<Protocol> WaitAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(classifyTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, Stopping(connection));
        try
        {
            while (true)
            {
                var read = await connection.Transport.Input.ReadAsync(either.Token);
                if (Decide(connection, read) is { } known)
                    return known;
            }
        }
        catch (OperationCanceledException)
        {
            if (timeout.IsCancellationRequested)
                logger.ProtocolNotDetected(connection.RemoteEndPoint?.ToString(), classifyTimeout.TotalSeconds);
            return Protocol.Unknown;
        }
        catch (Exception broken) when (broken is IOException or ConnectionAbortedException)
        {
            return Protocol.Unknown;
        }
    }

    // Leaves all bytes in the pipe. Null: more bytes are needed.
    private static Protocol? Decide(ConnectionContext connection, System.IO.Pipelines.ReadResult read)
    {
        Span<byte> first = stackalloc byte[PrefaceLength];
        var length = (int)Math.Min(PrefaceLength, read.Buffer.Length);
        read.Buffer.Slice(0, length).CopyTo(first);
        Protocol? known =
            length > 0 && first[0] == PeerStream.TlsHandshake ? Protocol.Tls
            : !Preface.StartsWith(first[..length]) ? Protocol.Http1
            : length == PrefaceLength ? Protocol.Http2
            : read.IsCompleted ? Protocol.Unknown
            : null;
        connection.Transport.Input.AdvanceTo(read.Buffer.Start, known is null ? read.Buffer.End : read.Buffer.Start);
        return known;
    }
}
