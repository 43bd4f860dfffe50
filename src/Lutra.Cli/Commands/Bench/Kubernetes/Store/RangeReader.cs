using System.Buffers;
using System.Buffers.Binary;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>Parses the reply to a range while it arrives, because a page of 10,000 pods has 100 MB.</summary>
internal static class RangeReader
{
    // More than the largest key and value of a store.
    private const int FieldBytesMax = 64 * 1024 * 1024;
    private const int BufferBytes = 128 * 1024;

    /// <param name="found">Receives each key, which is valid until it returns.</param>
    /// <returns>The reply without its header and keys; null if the body is empty.</returns>
    public static async ValueTask<RangeResponse?> ReadAsync(Stream body, Action<StoredKey> found, CancellationToken cancellationToken)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var read = await body.ReadAtLeastAsync(buffer.AsMemory(0, GrpcFrames.PrefixBytes), GrpcFrames.PrefixBytes, throwOnEndOfStream: false, cancellationToken);
            if (read == 0)
                return null;
            if (read < GrpcFrames.PrefixBytes || buffer[0] != 0)
                throw Malformed();
            var (reply, left, held) = (new RangeResponse(), (long)BinaryPrimitives.ReadUInt32BigEndian(buffer.AsSpan(1)), 0);
            while ((read = await body.ReadAsync(buffer.AsMemory(held), cancellationToken)) > 0)
            {
                (held, left) = (held + read, left - read);
                var whole = WholeFields(buffer.AsSpan(0, held));
                Parse(buffer.AsMemory(0, whole), reply, found);
                buffer.AsSpan(whole, held -= whole).CopyTo(buffer);
                if (held == buffer.Length)
                    buffer = held < FieldBytesMax ? Larger(buffer) : throw Malformed();
            }

            return held == 0 && left == 0 ? reply : throw Malformed();
        }
        catch (Server.Etcd.Grpc.GrpcException unreadable)
        {
            throw Malformed(unreadable);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static byte[] Larger(byte[] buffer)
    {
        var larger = ArrayPool<byte>.Shared.Rent(2 * buffer.Length);
        buffer.CopyTo(larger, 0);
        ArrayPool<byte>.Shared.Return(buffer);
        return larger;
    }

    private static void Parse(ReadOnlyMemory<byte> fields, RangeResponse reply, Action<StoredKey> found)
    {
        var reader = new ProtoReader(fields);
        while (reader.Next(out var type) is > 0 and var field)
        {
            if (field == RangeResponse.KvsFieldNumber)
                found(StoredKey.Parse(reader.Bytes(type)));
            else if (field == RangeResponse.MoreFieldNumber)
                reply.More = reader.Flag(type);
            else if (field == RangeResponse.CountFieldNumber)
                reply.Count = reader.Number(type);
            else
                reader.Skip(type);
        }
    }

    private static int WholeFields(ReadOnlySpan<byte> bytes)
    {
        var (whole, at) = (0, 0);
        while (TryReadVarint(bytes, ref at, out var tag) && TryReadVarint(bytes, ref at, out var number))
        {
            var length = (ProtoType)(tag & 7) switch
            {
                ProtoType.Varint => 0UL,
                ProtoType.Bytes => number,
                _ => throw Malformed(),
            };
            if (length > (ulong)(bytes.Length - at))
                break;
            whole = at += (int)length;
        }

        return whole;
    }

    private static bool TryReadVarint(ReadOnlySpan<byte> bytes, ref int at, out ulong number)
    {
        number = 0;
        for (var shift = 0; at < bytes.Length; shift += 7)
        {
            number |= (bytes[at] & 0x7FUL) << shift;
            if (bytes[at++] < 0x80)
                return true;
        }

        return false;
    }

    private static GrpcException Malformed(Exception? cause = null) => new(GrpcException.Unavailable, "The server sent a truncated or malformed message.", cause);
}
