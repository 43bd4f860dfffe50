using System.Buffers.Text;
using System.Text;

namespace Lutra.Bench.Neighbours;

/// <summary>HTTP/1.1, one call at a time. Cancelling a call closes the connection.</summary>
internal sealed class RawHttp1(int port, Func<Task> pause) : RawConnection(port, pause)
{
    private readonly byte[] buffer = GC.AllocateUninitializedArray<byte>(ChunkBytes);
    private Task? connecting;

    private static ReadOnlySpan<byte> LastChunk => "\r\n0\r\n\r\n"u8;

    private static ReadOnlySpan<byte> LengthHeader => "\r\nContent-Length: "u8;

    public override async Task<bool> CallAsync(Request request, bool reads, CancellationToken cancellationToken)
    {
        using var cancelling = cancellationToken.Register(Dispose);
        await (connecting ??= ConnectAsync());
        await WriteAsync(Encoding.ASCII.GetBytes($"{request.Method} {request.Path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {request.Body?.Length ?? 0}\r\n\r\n"));
        await WriteAsync(request.Body);
        if (!reads)
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        int filled = 0, headBytes;
        while ((headBytes = buffer.AsSpan(0, filled).IndexOf("\r\n\r\n"u8)) < 0)
        {
            filled += await ReadAsync(buffer.AsMemory(filled));
            if (IsClosed)
                return false;
        }

        var isSuccess = buffer.AsSpan().StartsWith("HTTP/1.1 2"u8);
        if (buffer.AsSpan(0, headBytes).IndexOf(LengthHeader) is >= 0 and var at && Utf8Parser.TryParse(buffer.AsSpan(at + LengthHeader.Length), out long missing, out _))
        {
            for (missing -= filled - headBytes - 4; missing > 0 && !IsClosed;)
                missing -= await ReadAsync(buffer);
        }
        else
        {
            // No value of the data sets contains a line break.
            while (!IsClosed && !buffer.AsSpan(0, filled).EndsWith(LastChunk))
            {
                buffer.AsSpan(filled - LastChunk.Length, LastChunk.Length).CopyTo(buffer);
                filled = LastChunk.Length + await ReadAsync(buffer.AsMemory(LastChunk.Length));
            }
        }

        return isSuccess && !IsClosed;
    }
}
