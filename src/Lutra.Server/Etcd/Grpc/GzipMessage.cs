using System.Buffers.Binary;
using System.IO.Compression;
using Lutra.Protocol.Etcd;
using Lutra.Server.Transport.Http2;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>Decompresses a message. The size limit applies while decompressing, since a small message may expand to gigabytes.</summary>
internal static class GzipMessage
{
    private const int PieceBytes = 16 * 1024;

    // Header, one empty block, checksum and length (RFC 1952).
    private const int GzipBytesMin = 20;

    // The highest ratio that DEFLATE achieves.
    private const int ExpansionMax = 1032;

    public static long SizeBytesMax(int compressedBytes, int limitBytes) => Math.Min((long)compressedBytes * ExpansionMax, limitBytes);

    /// <summary>Appends the message to an empty buffer.</summary>
    public static void Decompress(ReadOnlyMemory<byte> compressed, PooledBuffer message, int sizeBytesMax)
    {
        if (compressed.Length < GzipBytesMin)
            throw NotGzip();
        try
        {
            using var gzip = new GZipStream(new ReadOnlyMemoryStream(compressed), CompressionMode.Decompress);
            while (gzip.Read(message.GetSpan(PieceBytes)) is > 0 and var count)
            {
                message.Advance(count);
                if (message.Length > sizeBytesMax)
                    throw GrpcMessageReader.TooLarge(message.Length, sizeBytesMax);
            }
        }
        catch (InvalidDataException)
        {
            throw NotGzip();
        }

        // A truncated message decompresses without an error. The last four bytes hold the original length.
        if (message.Length != BinaryPrimitives.ReadInt32LittleEndian(compressed.Span[^sizeof(int)..]))
            throw NotGzip();
    }

    private static GrpcException NotGzip() => new(GrpcStatusCode.Internal, "grpc: failed to decompress the received message: it is not gzip");
}
