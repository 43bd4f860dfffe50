using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Lutra.Client.Connections;
using Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>
/// Reads gRPC frames: a compression flag (1 byte), the message's length (4 bytes, big-endian) and the message. Reads ahead, so that many
/// small messages cost one read. Not thread-safe.
/// </summary>
internal sealed class GrpcFrameReader(Stream stream) : IDisposable
{
    private const int PrefixBytes = GrpcFrames.PrefixBytes;
    private const int BufferBytes = 16 * 1024;

    // The largest allocation before the bytes of a message have arrived.
    private const int GrowthBytesMax = 1024 * 1024;

    // Each of the 128 levels of a nested transaction takes two.
    private const int DepthMax = 300;

    private byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
    private int start;
    private int end;

    /// <summary>The next message; null at the end of the stream. Throws <see cref="GrpcException"/> if the frame is invalid.</summary>
    public ValueTask<T?> ReadAsync<T>(MessageParser<T> parser, CancellationToken cancellationToken)
        where T : class, IMessage<T> => ReadAsync(parser, null, cancellationToken);

    /// <param name="parse">If not null, replaces the parser. The bytes are valid until it returns.</param>
    public async ValueTask<T?> ReadAsync<T>(MessageParser<T> parser, Func<ReadOnlyMemory<byte>, T>? parse, CancellationToken cancellationToken)
        where T : class, IMessage<T>
    {
        if (!await FillAsync(PrefixBytes, cancellationToken).ConfigureAwait(false))
            return start == end ? null : throw Cut();
        var length = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start + 1));
        if (buffer[start] == 0 && length > end - start - PrefixBytes)
            Attempt.Received(length);
        if (buffer[start] != 0 || length is < 0 or > HttpConnections.ResponseBytesMax)
            throw new GrpcException(GrpcException.Unavailable, "The server sent an invalid gRPC frame.");
        start += PrefixBytes;
        if (!await FillAsync(length, cancellationToken).ConfigureAwait(false))
            throw Cut();
        try
        {
            return parse is null ? Parse(parser, length) : parse(buffer.AsMemory(start, length));
        }
        catch (Exception broken) when (broken is InvalidProtocolBufferException or IndexOutOfRangeException)
        {
            // Google.Protobuf throws IndexOutOfRangeException for a nested message with a length of two gigabytes.
            throw new GrpcException(GrpcException.Unavailable, "The server sent a malformed message.", broken);
        }
        finally
        {
            start += length;
            if (start == end)
                Rest();
        }
    }

    public void Dispose()
    {
        if (buffer.Length == 0)
            return;
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = [];
        (start, end) = (0, 0);
    }

    private static GrpcException Cut() => new(GrpcException.Unavailable, "The response is truncated in the middle of a message.");

    private T Parse<T>(MessageParser<T> parser, int length)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(buffer.AsSpan(start, length));
        }
        catch (InvalidProtocolBufferException) when (typeof(T) == typeof(TxnResponse))
        {
            // The parser stops at 100 levels, and only its slower form for streams takes another limit.
            using var deep = CodedInputStream.CreateWithLimits(new MemoryStream(buffer, start, length), int.MaxValue, DepthMax);
            return parser.ParseFrom(deep);
        }
    }

    // Returns false if the stream ends first.
    private async ValueTask<bool> FillAsync(int wanted, CancellationToken cancellationToken)
    {
        while (end - start < wanted)
        {
            MakeRoom(wanted);
            var read = await stream.ReadAsync(buffer.AsMemory(end), cancellationToken).ConfigureAwait(false);
            if (read == 0)
                return false;
            end += read;
            if (wanted > PrefixBytes)
                Attempt.Received(wanted);
        }

        return true;
    }

    private void MakeRoom(int wanted)
    {
        if (start + wanted <= buffer.Length)
            return;

        // Grows with the received bytes: a length field alone must not make the client allocate memory.
        var held = end - start;
        var size = Math.Min(wanted, (2 * held) + GrowthBytesMax);
        if (size > buffer.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(size);
            buffer.AsSpan(start, held).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = larger;
        }
        else if (start > 0)
        {
            buffer.AsSpan(start, held).CopyTo(buffer);
        }

        (start, end) = (0, held);
    }

    // An idle watch must not keep the buffer of its longest message.
    private void Rest()
    {
        (start, end) = (0, 0);
        if (buffer.Length <= 4 * BufferBytes)
            return;
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
    }
}
