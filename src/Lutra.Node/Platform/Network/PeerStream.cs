using System.Net.Security;
using System.Net.Sockets;
using Lutra.Tls;

namespace Lutra.Node.Platform.Network;

/// <summary>A peer's socket, with or without TLS. Reads, writes and flushes behave as those of <see cref="SocketStream"/>.</summary>
/// <param name="deadlineMillis">The value of <see cref="Environment.TickCount64"/> at which the handshakes time out.</param>
internal sealed class PeerStream(Socket socket, long deadlineMillis) : DuplexStream
{
    /// <summary>The first byte of a TLS connection: the type of a handshake record.</summary>
    public const byte TlsHandshake = 0x16;

    private readonly SocketStream transport = new(socket) { DeadlineMillis = deadlineMillis };
    private SslStream? secured;
    private AcceptedCertificate? certificate;

    public bool HasUnsent => transport.HasUnsent;

    private Stream Outer => secured ?? (Stream)transport;

    /// <summary>Adds the TLS layer, which the caller authenticates.</summary>
    /// <remarks>It owns the transport, because otherwise disposing of it would flush, which throws on a broken connection.</remarks>
    public SslStream Secure() => secured = new SslStream(transport, leaveInnerStreamOpen: false);

    /// <inheritdoc cref="SocketStream.Peek"/>
    public int Peek(Span<byte> buffer) => transport.Peek(buffer);

    /// <summary>Aborts the connection when the peer's certificate is revoked or its CA is removed. The next handshake logs why.</summary>
    public void DependOn(AcceptedCertificate? accepted)
    {
        TrustMonitor.Remove(certificate);
        TrustMonitor.Add(certificate = accepted, _ => Abort());
    }

    public void HandshakeCompleted() => transport.DeadlineMillis = long.MaxValue;

    public override int Read(Span<byte> buffer) => Outer.Read(buffer);

    public override void Write(ReadOnlySpan<byte> buffer) => Outer.Write(buffer);

    public override void Flush() => transport.Flush();

    /// <inheritdoc cref="SocketStream.Abort"/>
    public void Abort() => transport.Abort();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            TrustMonitor.Remove(certificate);
            secured?.Dispose();
            transport.Dispose();
        }

        base.Dispose(disposing);
    }
}
