using System.Net.Security;
using Lutra.Abstractions.Streams;

namespace Lutra.Client.Connections;

/// <summary>The server ended a new connection without an answer.</summary>
/// <param name="reason">The probable cause, without a full stop.</param>
internal sealed class ConnectionRejectedException(string reason) : IOException(reason)
{
    public bool IsAfterHandshake { get; init; }
}

/// <summary>
/// A connection that says why the server ended it before it sent anything. With TLS 1.3 a client learns only then that its certificate was
/// rejected.
/// </summary>
internal sealed class NewConnection(Stream inner, string reason) : UnseekableStream
{
    private bool hasAnswered;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (hasAnswered)
            return await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        try
        {
            // Readers may wait for data with an empty buffer.
            var count = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            hasAnswered = count > 0;
            return hasAnswered || buffer.IsEmpty ? count : throw Rejection();
        }
        catch (Exception ended) when (IsEnd(ended))
        {
            throw Rejection();
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await inner.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception ended) when (!hasAnswered && IsEnd(ended))
        {
            throw Rejection();
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) => WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            inner.Dispose();
        base.Dispose(disposing);
    }

    private ConnectionRejectedException Rejection() => new(reason) { IsAfterHandshake = inner is SslStream };

    // A broken HTTP/2 connection is closed while it still writes.
    private static bool IsEnd(Exception failure) => failure is ObjectDisposedException or (IOException and not ConnectionRejectedException);
}
