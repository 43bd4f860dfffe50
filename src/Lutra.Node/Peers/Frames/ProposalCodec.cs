using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// Propose: request, term, count, then each command as bytes. ProposeReply: request, count, then for each command u8: 0 appended, or one
/// more than the value of <see cref="LutraError"/>, followed by u8 whether there is a message, and the message. Varints unless noted.
/// </summary>
internal static class ProposalCodec
{
    /// <summary>Limits the arrays that are allocated before their items are read.</summary>
    public const int CommandsMax = 16 * 1024;

    private const int MessageBytesMax = 4 * 1024;

    public static FrameKind Write(ByteWriter writer, ProposeFrame propose)
    {
        RequireFew(propose.Commands.Count);
        writer.Varint(propose.Request);
        writer.Term(propose.Term);
        writer.Varint((ulong)propose.Commands.Count);
        writer.Reserve(propose.Commands.Sum(command => ByteReader.VarintBytesMax + command.Length));
        for (var place = 0; place < propose.Commands.Count; place++)
            writer.Bytes(propose.Commands[place].Span);
        return FrameKind.Propose;
    }

    public static ProposeFrame ReadPropose(ref ByteReader reader)
    {
        var request = reader.Varint();
        var term = reader.Term();
        var commands = new ReadOnlyMemory<byte>[reader.Count(itemBytesMin: 1, CommandsMax)];
        for (var place = 0; place < commands.Length; place++)
            commands[place] = reader.Bytes();
        return new ProposeFrame(request, term, commands);
    }

    public static FrameKind Write(ByteWriter writer, ProposeReplyFrame reply)
    {
        RequireFew(reply.Results.Count);
        writer.Varint(reply.Request);
        writer.Varint((ulong)reply.Results.Count);
        for (var place = 0; place < reply.Results.Count; place++)
        {
            var result = reply.Results[place];
            if (result.Error is not { } error)
            {
                writer.Byte(0);
                continue;
            }

            writer.Byte((byte)(error + 1));
            writer.Flag(result.Message is not null);
            if (result.Message is { } message)
                writer.Text(TextLimit.Shorten(message, MessageBytesMax));
        }

        return FrameKind.ProposeReply;
    }

    public static ProposeReplyFrame ReadReply(ref ByteReader reader)
    {
        var request = reader.Varint();
        var results = new ForwardResult[reader.Count(itemBytesMin: 1, CommandsMax)];
        for (var place = 0; place < results.Length; place++)
            results[place] = ReadResult(ref reader);
        return new ProposeReplyFrame(request, results);
    }

    private static ForwardResult ReadResult(ref ByteReader reader)
    {
        var outcome = reader.Byte();
        if (outcome == 0)
            return default;

        var error = reader.Error(outcome);

        return new ForwardResult(error, reader.Flag() ? reader.Text(MessageBytesMax) : null);
    }

    private static void RequireFew(int count)
    {
        if (count > CommandsMax)
            throw new InvalidOperationException($"A frame of {count} commands exceeds the limit of {CommandsMax}.");
    }
}
