using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// Frames and Raft's types in them: terms and indexes are varints; a position is its index, then its term; a configuration is a byte string
/// in the core's encoding.
/// </summary>
internal static class FrameFields
{
    /// <summary>Leaves room for the header and the kind of a frame, and returns where it begins.</summary>
    public static int BeginFrame(this ByteWriter writer)
    {
        var start = writer.Length;
        writer.Reserved(FrameHeader.SizeBytes + sizeof(FrameKind));
        return start;
    }

    /// <summary>
    /// Fills in the header of the frame that began at <paramref name="start"/>. Throws, and removes the frame, if it is longer than peers
    /// accept.
    /// </summary>
    public static void EndFrame(this ByteWriter writer, int start, FrameKind kind)
    {
        var frame = writer.WrittenMutable[start..];
        var body = frame[FrameHeader.SizeBytes..];
        if (body.Length > FrameHeader.BodyBytesMax)
        {
            writer.Truncate(start);
            throw new InvalidOperationException($"A frame of {body.Length} bytes is longer than peers accept ({FrameHeader.BodyBytesMax}).");
        }

        body[0] = (byte)kind;
        FrameHeader.Of(body).Write(frame);
    }

    public static void Term(this ByteWriter writer, Term term) => writer.Varint(term.Value);

    public static void Index(this ByteWriter writer, LogIndex index) => writer.Varint(index.Value);

    public static void Position(this ByteWriter writer, LogPosition position)
    {
        writer.Varint(position.Index.Value);
        writer.Varint(position.Term.Value);
    }

    public static void Configuration(this ByteWriter writer, Configuration configuration) => writer.Bytes(configuration.Encode());

    public static Term Term(this ref ByteReader reader) => new(reader.Varint());

    public static LogIndex Index(this ref ByteReader reader) => new(reader.Varint());

    public static LogPosition Position(this ref ByteReader reader)
    {
        var index = reader.Index();
        return new LogPosition(index, reader.Term());
    }

    public static Configuration Configuration(this ref ByteReader reader) => Raft.Configuration.Decode(reader.Bytes().Span);

    /// <summary>A varint that is an offset or a length in a file, or a number of seconds.</summary>
    public static long VarintLong(this ref ByteReader reader)
    {
        var value = reader.Varint();
        return value <= long.MaxValue ? (long)value : throw new FormatException($"{value} does not fit in 63 bits.");
    }

    public static LutraError Error(this ref ByteReader reader, byte outcome)
    {
        var error = (LutraError)(outcome - 1);
        return Enum.IsDefined(error) ? error : throw new FormatException($"Unknown error code {outcome}.");
    }
}
