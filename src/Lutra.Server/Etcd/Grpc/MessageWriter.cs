using System.Buffers;
using Lutra.Server.Results;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>The messages that the client receives in one call, independent of the transport. It may be flushed within a message.</summary>
internal abstract class MessageWriter : ResponseOutput
{
    private const int SizeBytesMax = int.MaxValue - 64;

    /// <exception cref="GrpcException">No message can be this large.</exception>
    public static int CheckSize(long sizeBytes) => sizeBytes <= SizeBytesMax
        ? (int)sizeBytes
        : throw new GrpcException(GrpcStatusCode.ResourceExhausted, $"grpc: trying to send message larger than max ({sizeBytes} vs. {SizeBytesMax})");

    /// <summary>Starts a message; the caller then writes exactly <paramref name="sizeBytes"/> bytes.</summary>
    public abstract IBufferWriter<byte> Begin(int sizeBytes);
}
