using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// TransferBegin: transfer, term, position, configuration as bytes, count of files; for each its number, its length, its checksum (u32).
/// TransferChunk: transfer, file, offset, bytes. TransferWanted: transfer, file, offset. TransferEnded: transfer, reason. StateWanted:
/// transfer, log index, committed position. Varints unless noted.
/// </summary>
internal static class TransferCodec
{
    /// <summary>Limits the array that is allocated before the files are read.</summary>
    public const int FilesMax = 16 * 1024;

    private const int FileBytesMin = 6;
    private const int ReasonBytesMax = 4 * 1024;

    public static FrameKind Write(ByteWriter writer, TransferBeginFrame begin)
    {
        if (begin.Files.Count > FilesMax)
            throw new InvalidOperationException($"A transfer of {begin.Files.Count} files exceeds the limit of {FilesMax}.");

        writer.Varint(begin.Transfer);
        writer.Term(begin.Term);
        writer.Position(begin.Position);
        writer.Configuration(begin.Configuration);
        writer.Varint((ulong)begin.Files.Count);
        foreach (var file in begin.Files)
        {
            writer.Varint(file.Number);
            writer.Varint((ulong)file.LengthBytes);
            writer.UInt32(file.Checksum);
        }

        return FrameKind.TransferBegin;
    }

    public static TransferBeginFrame ReadBegin(ref ByteReader reader)
    {
        var transfer = reader.Varint();
        var term = reader.Term();
        var position = reader.Position();
        var configuration = reader.Configuration();
        var files = new TransferFile[reader.Count(FileBytesMin, FilesMax)];
        for (var place = 0; place < files.Length; place++)
        {
            var number = reader.Varint();
            var length = reader.VarintLong();
            files[place] = new TransferFile(number, length, reader.UInt32());
        }

        return new TransferBeginFrame(transfer, term, position, configuration, files);
    }

    public static FrameKind Write(ByteWriter writer, TransferChunkFrame chunk)
    {
        writer.Varint(chunk.Transfer);
        writer.Varint((ulong)chunk.File);
        writer.Varint((ulong)chunk.OffsetBytes);
        writer.Bytes(chunk.Bytes.Span);
        return FrameKind.TransferChunk;
    }

    public static TransferChunkFrame ReadChunk(ref ByteReader reader)
    {
        var transfer = reader.Varint();
        var file = reader.VarintInt32(FilesMax);
        var offset = reader.VarintLong();
        return new TransferChunkFrame(transfer, file, offset, reader.Bytes());
    }

    public static FrameKind Write(ByteWriter writer, TransferWantedFrame wanted)
    {
        writer.Varint(wanted.Transfer);
        writer.Varint((ulong)wanted.File);
        writer.Varint((ulong)wanted.OffsetBytes);
        return FrameKind.TransferWanted;
    }

    public static TransferWantedFrame ReadWanted(ref ByteReader reader)
    {
        var transfer = reader.Varint();
        var file = reader.VarintInt32(FilesMax);
        return new TransferWantedFrame(transfer, file, reader.VarintLong());
    }

    public static FrameKind Write(ByteWriter writer, TransferEndedFrame ended)
    {
        writer.Varint(ended.Transfer);
        writer.Text(TextLimit.Shorten(ended.Reason, ReasonBytesMax));
        return FrameKind.TransferEnded;
    }

    public static TransferEndedFrame ReadEnded(ref ByteReader reader)
    {
        var transfer = reader.Varint();
        return new TransferEndedFrame(transfer, reader.Text(ReasonBytesMax));
    }

    public static FrameKind Write(ByteWriter writer, StateWantedFrame wanted)
    {
        writer.Varint(wanted.Transfer);
        writer.Varint(wanted.AtLeast.Value);
        writer.Position(wanted.Committed);
        return FrameKind.StateWanted;
    }

    public static StateWantedFrame ReadStateWanted(ref ByteReader reader)
    {
        var transfer = reader.Varint();
        var atLeast = new LogIndex(reader.Varint());
        return new StateWantedFrame(transfer, atLeast, reader.Position());
    }
}
