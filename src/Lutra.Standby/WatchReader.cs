using System.Buffers.Binary;
using Google.Protobuf;
using Lutra.Client.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>Parses the frames of a watch field by field, and so cuts a response of any size into fragments.</summary>
/// <param name="read">Waits for at least one byte, or throws.</param>
internal sealed class WatchReader(Func<Memory<byte>, CancellationToken, ValueTask<int>> read)
{
    private const int FragmentBytes = 256 * 1024;
    private const int EventBytesMax = 256 * 1024 * 1024;

    // A tag, and a length or a number.
    private const int FieldHeadBytesMax = 15;

    private byte[] buffer = new byte[FragmentBytes];
    private int start;
    private int end;

    // The fields of the current response other than its events, and how many of its bytes are unread.
    private V3.WatchResponse response = new();
    private long left;

    public async ValueTask<V3.WatchResponse> NextAsync(CancellationToken stop)
    {
        if (left == 0)
        {
            await FillAsync(GrpcFrames.PrefixBytes, stop);
            left = buffer[start] == 0 ? BinaryPrimitives.ReadUInt32BigEndian(buffer.AsSpan(start + 1)) : throw Malformed();
            (start, response) = (start + GrpcFrames.PrefixBytes, new());
        }

        for (var until = Math.Max(0, left - FragmentBytes); left > until;)
        {
            await FillAsync((int)Math.Min(left, FieldHeadBytesMax), stop);
            var size = SizeOfField();
            await FillAsync(size, stop);
            response.MergeFrom(new ReadOnlySpan<byte>(buffer, start, size));
            (start, left) = (start + size, left - size);
        }

        if (left == 0)
            return response;
        var fragment = new V3.WatchResponse { Header = response.Header, Fragment = true, Events = { response.Events } };
        response.Events.Clear();
        return fragment;
    }

    private static LutraException Malformed() => new(LutraError.Unavailable, "The source sent a malformed response to the watch.");

    private int SizeOfField()
    {
        using var head = new CodedInputStream(buffer, start, end - start);
        var (type, number) = (WireFormat.GetTagWireType(head.ReadTag()), head.ReadUInt64());
        var size = head.Position - start + type switch
        {
            WireFormat.WireType.Varint => 0,
            WireFormat.WireType.LengthDelimited when number <= EventBytesMax => (long)number,
            _ => throw Malformed(),
        };
        return size <= left ? (int)size : throw Malformed();
    }

    private async ValueTask FillAsync(int wanted, CancellationToken stop)
    {
        while (end - start < wanted)
        {
            if (end == buffer.Length)
            {
                // It grows only with the bytes that have arrived.
                var next = start == 0 ? new byte[Math.Min(wanted, 2 * end)] : buffer;
                buffer.AsSpan(start..end).CopyTo(next);
                (buffer, start, end) = (next, 0, end - start);
            }

            end += await read(buffer.AsMemory(end), stop);
        }
    }
}
