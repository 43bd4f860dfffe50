using System.Buffers.Binary;
using Lutra.Node.Hosting.Clients;
using Lutra.Server.Http2;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>
/// Reads messages from a request's body: u8 compressed flag, u32 big-endian length, message (gRPC over HTTP/2, "Length-Prefixed-Message").
/// Memory for a large message is reserved before more than its beginning is read.
/// </summary>
/// <param name="encoding">The value of <c>grpc-encoding</c>.</param>
/// <param name="messageSizeBytesMax">The size limit before and after decompression, checked before memory is allocated.</param>
/// <param name="memory">The memory for large messages; null: unlimited.</param>
internal sealed class GrpcMessageReader(
    RequestBody body, IMessageSource source, GrpcEncoding encoding, int messageSizeBytesMax, GrpcMethodCounters? counters, ClientAccount? memory) : MessageReader, IDisposable
{
    private const int PrefixBytes = 5;

    private readonly PooledBuffer received = new();
    private PooledBuffer? decompressed;
    private bool isComplete;

    // The length of the current message, with its prefix.
    private int takenBytes;

    // How many of the next bytes do not count as read, because the client was allowed to send them beyond its window.
    private int expectedBytes;
    private Reservation? share;

    public override async ValueTask<bool> ReadAsync(CancellationToken cancellationToken)
    {
        Release();
        while (true)
        {
            isComplete = body.Take(received);
            if (TryTake())
                return true;
            if (isComplete)
                return received.Length == 0 ? false : throw Broken();
            await WaitAsync(cancellationToken);
        }
    }

    /// <summary>Reads the only message of a call and the end of the body: an unread body would reset the stream.</summary>
    public ValueTask ReadOnlyMessageAsync(CancellationToken cancellationToken) =>
        TryTakeOnly() ? ValueTask.CompletedTask : ReadRestAsync(cancellationToken);

    public void Dispose()
    {
        Release();
        Read(received.Length);
        received.Clear();
    }

    public static GrpcException TooLarge(long sizeBytes, int limitBytes) =>
        new(GrpcStatusCode.ResourceExhausted, $"grpc: received message larger than max ({sizeBytes} vs. {limitBytes})");

    private async ValueTask ReadRestAsync(CancellationToken cancellationToken)
    {
        do
            await WaitAsync(cancellationToken);
        while (!TryTakeOnly());
    }

    private bool TryTakeOnly()
    {
        isComplete = body.Take(received);

        // Refuse a second or oversized message without waiting for the rest of it.
        if (TryReadPrefix(out var length, out _) && received.Length > PrefixBytes + length)
            throw new GrpcException(GrpcStatusCode.Internal, "grpc: received more than one message for a unary call");
        return isComplete && (TryTake() ? true : throw Broken());
    }

    private async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        if (share is null && memory is not null && TryReadPrefix(out var length, out var isCompressed) && length > 0)
            await ReserveAsync(memory, length, isCompressed ? messageSizeBytesMax : length, cancellationToken);
        await body.WaitAsync(cancellationToken);
    }

    private async ValueTask ReserveAsync(ClientAccount from, int length, int sizeBytes, CancellationToken cancellationToken)
    {
        if (sizeBytes <= ClientAccount.SmallBytes)
            return;
        source.Uncount();
        share = await from.ReserveRequestAsync(sizeBytes, cancellationToken);
        share.BeginTransfer(source.Reset);
        source.Expect(length);
        expectedBytes = length;
    }

    private void Read(int bytes)
    {
        var expected = Math.Min(expectedBytes, bytes);
        expectedBytes -= expected;
        if (bytes > expected)
            source.Read(bytes - expected);
    }

    private static GrpcException Broken() => new(GrpcStatusCode.Internal, "grpc: the body ends within a message");

    private bool TryTake()
    {
        if (!TryReadPrefix(out var length, out var isCompressed) || received.Length < PrefixBytes + length)
            return false;
        takenBytes = PrefixBytes + length;
        share?.EndTransfer();
        counters?.Received(length);
        Message = received.UnreadMemory.Slice(PrefixBytes, length);
        if (!isCompressed)
            return true;
        decompressed ??= new();
        GzipMessage.Decompress(Message, decompressed, messageSizeBytesMax);
        Message = decompressed.UnreadMemory;
        return true;
    }

    private bool TryReadPrefix(out int length, out bool isCompressed)
    {
        (length, isCompressed) = (0, false);
        if (received.Length < PrefixBytes)
            return false;
        var prefix = received.Unread;
        if (prefix[0] > 1)
            throw new GrpcException(GrpcStatusCode.Internal, $"grpc: invalid compressed flag {prefix[0]}");
        isCompressed = prefix[0] == 1;
        if (isCompressed && encoding != GrpcEncoding.Gzip)
            throw new GrpcException(GrpcStatusCode.Internal, "grpc: compressed flag set with identity or empty encoding");
        var announced = BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
        if (announced > messageSizeBytesMax)
            throw TooLarge(announced, messageSizeBytesMax);
        length = (int)announced;
        return true;
    }

    public override void Release()
    {
        Message = default;
        decompressed?.Clear();
        if (takenBytes > 0)
        {
            received.Skip(takenBytes);
            Read(takenBytes);
            takenBytes = 0;
        }

        share?.Dispose();
        share = null;
    }
}
