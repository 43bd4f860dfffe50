using System.Buffers;
using System.Text;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Watches;

/// <summary>Writes <c>WatchResponse</c>. Events are encoded once for all watches that get them.</summary>
internal static class WatchResponseWriter
{
    /// <summary>The maximum size of everything before the events: a header with four numbers, an id, a flag, and their tags.</summary>
    public const int HeadBytesMax = 64;

    private const int EventsField = 11;

    /// <summary>Writes a response without events. With only an id it reports progress.</summary>
    public static void WriteStatus(
        MessageWriter reply, in ReplyHeader header, long watch, bool created = false, bool canceled = false, long compactRevision = 0, string reason = "")
    {
        var text = Encoding.UTF8.GetBytes(reason);
        var target = new ProtoWriter(reply.Begin(
            header.SizeBytes + ProtoSize.Number(watch) + ProtoSize.Flag(created) + ProtoSize.Flag(canceled) + ProtoSize.Number(compactRevision)
            + ProtoSize.Bytes(text)));
        header.Write(ref target);
        target.Number(2, watch);
        target.Flag(3, created);
        target.Flag(4, canceled);
        target.Number(5, compactRevision);
        target.Bytes(6, text);
        target.End();
    }

    /// <summary>The length of <see cref="Encode"/>.</summary>
    public static long SizeOf(WatchBatch batch)
    {
        var bytes = 0L;
        foreach (var change in batch.Events)
            bytes += ProtoSize.Message(SizeBytes(change));
        return bytes;
    }

    /// <summary>Encodes events as responses contain them.</summary>
    public static ReadOnlyMemory<byte> Encode(WatchBatch batch)
    {
        var encoded = new ArrayBufferWriter<byte>((int)Math.Max(SizeOf(batch), 1));
        var target = new ProtoWriter(encoded);
        foreach (var change in batch.Events)
        {
            target.Message(EventsField, SizeBytes(change));
            target.Flag(1, change.IsDelete);
            KeyValueProto.Write(ref target, 2, change.Current);
            if (change.Previous is { } previous)
                KeyValueProto.Write(ref target, 3, previous);
        }

        target.End();
        return encoded.WrittenMemory;
    }

    /// <summary>Begins a response. The caller then writes exactly <paramref name="eventBytes"/> of encoded events.</summary>
    public static IBufferWriter<byte> BeginEvents(MessageWriter reply, in ReplyHeader header, long watch, int eventBytes, bool isFragment = false)
    {
        var message = reply.Begin(header.SizeBytes + ProtoSize.Number(watch) + ProtoSize.Flag(isFragment) + eventBytes);
        var target = new ProtoWriter(message);
        header.Write(ref target);
        target.Number(2, watch);
        target.Flag(7, isFragment);
        target.End();
        return message;
    }

    /// <summary>
    /// Divides the encoded events into as many parts as needed to keep each response below <paramref name="sizeBytesMax"/>, with at least one
    /// event each, and returns their lengths.
    /// </summary>
    public static IEnumerable<int> FragmentSizes(WatchBatch batch, ReplyHeader header, long watch, int sizeBytesMax)
    {
        var roomBytes = sizeBytesMax - header.SizeBytes - ProtoSize.Number(watch) - ProtoSize.Flag(true);
        var bytes = 0;
        foreach (var change in batch.Events)
        {
            var next = ProtoSize.Message(SizeBytes(change));
            if (bytes > 0 && bytes + next >= roomBytes)
            {
                yield return bytes;
                bytes = 0;
            }

            bytes += next;
        }

        yield return bytes;
    }

    private static int SizeBytes(WatchEvent change) =>
        ProtoSize.Flag(change.IsDelete) + ProtoSize.Message(KeyValueProto.SizeBytes(change.Current))
        + (change.Previous is { } previous ? ProtoSize.Message(KeyValueProto.SizeBytes(previous)) : 0);
}
