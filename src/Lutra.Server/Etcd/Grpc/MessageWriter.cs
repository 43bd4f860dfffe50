using System.Buffers;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Results;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>The messages that the client receives in one call, independent of the transport. It may be flushed within a message.</summary>
internal abstract class MessageWriter : ResponseOutput
{
    private const int SizeBytesMax = int.MaxValue - 64;

    /// <summary>The most that <see cref="WriteChunk"/> should get between two flushes.</summary>
    public virtual int ChunkBytes => EventChunks.CopiedBytes;

    /// <exception cref="GrpcException">No message can be this large.</exception>
    public static int CheckSize(long sizeBytes) => sizeBytes <= SizeBytesMax
        ? (int)sizeBytes
        : throw new GrpcException(GrpcStatusCode.ResourceExhausted, $"grpc: trying to send message larger than max ({sizeBytes} vs. {SizeBytesMax})");

    /// <summary>Starts a message; the caller then writes exactly <paramref name="sizeBytes"/> bytes.</summary>
    public abstract IBufferWriter<byte> Begin(int sizeBytes);

    /// <summary>Adds bytes that no longer change. The transport may refer to them until the next flush has ended.</summary>
    /// <param name="message">From <see cref="Begin"/>.</param>
    public virtual void WriteChunk(IBufferWriter<byte> message, ReadOnlyMemory<byte> chunk) => message.Write(chunk.Span);
}
