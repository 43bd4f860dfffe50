using Lutra.Keyspace.Views;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// HashWanted: number, two places (key as bytes, version), log index, revision, compacted revision + 1. Hash: number, u8 whether it is known,
/// u128 hash. DataDiffers: number, count of members, for each u64 its node. Varints unless noted.
/// </summary>
internal static class ComparisonCodec
{
    private const int MembersMax = 256;

    public static FrameKind Write(ByteWriter writer, HashWantedFrame wanted)
    {
        writer.Varint(wanted.Number);
        Write(writer, wanted.Piece.From);
        Write(writer, wanted.Piece.End);
        writer.Index(wanted.Piece.Applied);
        writer.Varint(wanted.Piece.Revision);
        writer.Varint(wanted.Piece.Floor + 1);
        return FrameKind.HashWanted;
    }

    public static HashWantedFrame ReadHashWanted(ref ByteReader reader)
    {
        var number = reader.Varint();
        var (from, end) = (ReadPlace(ref reader), ReadPlace(ref reader));
        if (from.Key.IsEmpty)
            throw new FormatException("The start of a comparison range is after its end.");
        var applied = reader.Index();
        return new HashWantedFrame(number, new HistoryPiece(from, end, applied, reader.VarintLong(), reader.VarintLong() - 1));
    }

    public static FrameKind Write(ByteWriter writer, HashFrame answer)
    {
        writer.Varint(answer.Number);
        writer.Flag(answer.Hash is not null);
        if (answer.Hash is { } hash)
            writer.UInt128(hash);
        return FrameKind.Hash;
    }

    public static HashFrame ReadHash(ref ByteReader reader)
    {
        var number = reader.Varint();
        return new HashFrame(number, reader.Flag() ? reader.UInt128() : null);
    }

    public static FrameKind Write(ByteWriter writer, DataDiffersFrame told)
    {
        writer.Varint(told.Number);
        writer.Varint((ulong)told.Others.Count);
        foreach (var node in told.Others)
            writer.UInt64(node.Value);
        return FrameKind.DataDiffers;
    }

    public static DataDiffersFrame ReadDataDiffers(ref ByteReader reader)
    {
        var number = reader.Varint();
        var others = new NodeId[reader.Count(sizeof(ulong), MembersMax)];
        for (var at = 0; at < others.Length; at++)
            others[at] = new NodeId(reader.UInt64());
        return new DataDiffersFrame(number, others);
    }

    private static void Write(ByteWriter writer, HistoryPlace place)
    {
        writer.Bytes(place.Key.Span);
        writer.Varint(place.Version);
    }

    private static HistoryPlace ReadPlace(ref ByteReader reader)
    {
        var place = new HistoryPlace(reader.Bytes(), reader.Varint());
        if (place.Key.Length > HistoryPlace.KeyBytesMax)
            throw new FormatException($"A key of {place.Key.Length} bytes exceeds the limit of {HistoryPlace.KeyBytesMax}.");
        return place.Key.IsEmpty || place.IsInHistory ? place : throw new FormatException("A comparison range is outside the client keyspace.");
    }
}
