using System.Buffers.Binary;
using Lutra.Node.Admission;
using Lutra.Protocol.Etcd;
using Lutra.Server.Metrics;
using Lutra.Server.Transport.Http2;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>
/// Reads messages from a request's body: u8 compressed flag, u32 big-endian length, message (gRPC over HTTP/2, "Length-Prefixed-Message").
/// A small message is admitted when it has arrived, a large one before the client may send it.
/// </summary>
/// <param name="isGzip">Whether <c>grpc-encoding</c> allows compressed messages.</param>
/// <param name="messageSizeBytesMax">The size limit before and after decompression, checked before memory is allocated.</param>
/// <param name="isShort">Whether the call ends soon. Otherwise its messages are charged, because nobody can wait for their memory.</param>
internal sealed class GrpcMessageReader(
    IRequestBody body, ClientAccount client, bool isGzip, int messageSizeBytesMax, GrpcMethodCounters? counters, bool isShort)
    : MessageReader, IDisposable
{
    private const int PrefixBytes = 5;

    private PooledBuffer received = new();
    private Reservation? reserved;
    private int chargedBytes;

    public override ValueTask<bool> ReadAsync(CancellationToken cancellationToken) => ReadAsync(isOnly: false, cancellationToken);

    /// <summary>Reads the only message of a call and the end of the body, so that a malformed request is never executed.</summary>
    public ValueTask<bool> ReadOnlyMessageAsync(CancellationToken cancellationToken) => ReadAsync(isOnly: true, cancellationToken);

    public override void Release()
    {
        Message = default;
        received.Clear();
        reserved?.Dispose();
        if (chargedBytes > 0)
            client.Release(chargedBytes);
        (reserved, chargedBytes) = (null, 0);
    }

    public void Dispose() => Release();

    public static GrpcException TooLarge(long sizeBytes, int limitBytes) =>
        new(GrpcStatusCode.ResourceExhausted, $"grpc: received message larger than max ({sizeBytes} vs. {limitBytes})");

    private async ValueTask<bool> ReadAsync(bool isOnly, CancellationToken cancellationToken)
    {
        Release();
        var available = await body.WaitAsync(PrefixBytes, cancellationToken);
        if (available < PrefixBytes)
            return available == 0 && !isOnly ? false : throw Truncated();
        var length = ReadPrefix(out var isCompressed);
        var missing = length <= AdmissionLimits.SmallBytes ? length : await ReceiveLargeAsync(length, isCompressed, cancellationToken);
        available = await body.WaitAsync(missing + (isOnly ? 1 : 0), cancellationToken);
        if (available < missing)
            throw Truncated();
        if (isOnly && available > missing)
            throw new GrpcException(GrpcStatusCode.Internal, "grpc: received more than one message for a unary call");
        reserved?.EndTransfer();
        if (reserved is null && (isShort || isCompressed))
            reserved = await client.ReserveRequestAsync(isCompressed ? GzipMessage.SizeBytesMax(length, messageSizeBytesMax) : length, cancellationToken);
        Take(missing, missing);
        counters?.Received(length);
        if (isCompressed)
            Decompress();
        Message = received.UnreadMemory;

        // A long call with a large request releases it before it waits.
        if (isShort || (isOnly && Message.Length > AdmissionLimits.SmallBytes))
            return true;
        if (Message.Length >= Http2Stream.ChargeStepBytes)
            client.Charge(chargedBytes = Message.Length);
        reserved?.Dispose();
        return true;
    }

    /// <returns>The number of bytes that are missing at the end of the body.</returns>
    private async ValueTask<int> ReceiveLargeAsync(int length, bool isCompressed, CancellationToken cancellationToken)
    {
        reserved = await body.AdmitAsync(client, length, isCompressed ? messageSizeBytesMax : length, cancellationToken);
        reserved.BeginTransfer(body.StopWaiting);
        while (length > 0 && Math.Min(length, await body.WaitAsync(1, cancellationToken)) is > 0 and var count)
        {
            Take(count, length);
            length -= count;
        }

        return length;
    }

    private void Take(int count, int missing)
    {
        if (count == 0)
            return;
        body.Read(received.GetSpan(missing)[..count]);
        received.Advance(count);
    }

    private void Decompress()
    {
        var compressed = received;
        received = new PooledBuffer();
        GzipMessage.Decompress(compressed.UnreadMemory, received, messageSizeBytesMax);
        compressed.Clear();
    }

    private int ReadPrefix(out bool isCompressed)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        body.Read(prefix);
        if (prefix[0] > 1)
            throw new GrpcException(GrpcStatusCode.Internal, $"grpc: invalid compressed flag {prefix[0]}");
        isCompressed = prefix[0] == 1;
        if (isCompressed && !isGzip)
            throw new GrpcException(GrpcStatusCode.Internal, "grpc: compressed flag set with identity or empty encoding");
        var announced = BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
        return announced <= messageSizeBytesMax ? (int)announced : throw TooLarge(announced, messageSizeBytesMax);
    }

    private static GrpcException Truncated() => new(GrpcStatusCode.Internal, "grpc: the body ends within a message");
}
