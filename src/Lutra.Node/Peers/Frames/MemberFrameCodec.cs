using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// MemberChange: request, flag repeated, u8 kind, its fields (an optional text is a flag and the text). MemberAnswer: request, u8: one more
/// than the value of <see cref="LutraError"/>, followed by the message; or 0, followed by u64 member, flag changed, u64 leader (0: none),
/// index, configuration. Varints unless noted.
/// </summary>
internal static class MemberFrameCodec
{
    private const int TextBytesMax = 1024;
    private const int MessageBytesMax = 4096;
    private const byte AddKind = 1;
    private const byte RemoveKind = 2;
    private const byte PromoteKind = 3;
    private const byte ReplaceKind = 4;
    private const byte MoveLeaderKind = 5;
    private const byte AdmitKind = 6;
    private const byte MoveKind = 7;
    private const byte WithUrlsKind = 8;

    public static FrameKind Write(ByteWriter writer, MemberChangeFrame frame)
    {
        writer.Varint(frame.Request);
        writer.Flag(frame.IsRepeated);
        Write(writer, frame.Change);
        return FrameKind.MemberChange;
    }

    private static void Write(ByteWriter writer, MemberChange change)
    {
        switch (change)
        {
            case ChangeWithUrls withUrls:
                writer.Byte(WithUrlsKind);
                writer.Text(withUrls.Attributes);
                Write(writer, withUrls.Change);
                break;
            case AddMember add:
                writer.Byte(AddKind);
                writer.Text(add.Address);
                WriteOptional(writer, add.Label);
                WriteOptional(writer, add.ClientAddress);
                writer.Flag(add.Promotion == MemberPromotion.Manual);
                break;
            case RemoveMember remove:
                writer.Byte(RemoveKind);
                writer.Text(remove.Member);
                break;
            case PromoteMember promote:
                writer.Byte(PromoteKind);
                writer.Text(promote.Member);
                break;
            case ReplaceMember replace:
                writer.Byte(ReplaceKind);
                writer.Text(replace.Member);
                WriteOptional(writer, replace.Address);
                WriteOptional(writer, replace.Label);
                WriteOptional(writer, replace.ClientAddress);
                break;
            case MoveLeader move:
                writer.Byte(MoveLeaderKind);
                WriteOptional(writer, move.To);
                break;
            case MoveMember move:
                writer.Byte(MoveKind);
                writer.Text(move.Member);
                writer.Text(move.PeerAddress);
                break;
            case AdmitNode admit:
                writer.Byte(AdmitKind);
                writer.UInt64(admit.Node.Value);
                writer.Text(admit.Label);
                writer.Flag(admit.LabelGiven);
                writer.Text(admit.PeerAddress);
                writer.Text(admit.ClientAddress);
                writer.Varint(admit.AsOf.Value);
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"No encoding for {change}.");
        }
    }

    public static MemberChangeFrame ReadChange(ref ByteReader reader)
    {
        var request = reader.Varint();
        var isRepeated = reader.Flag();
        var kind = reader.Byte();
        var attributes = kind == WithUrlsKind ? Text(ref reader) : null;
        if (attributes is not null && (kind = reader.Byte()) is not (AddKind or MoveKind))
            throw new FormatException($"A membership change of type {kind} cannot have URLs.");
        MemberChange change = kind switch
        {
            AddKind => new AddMember(Text(ref reader), Optional(ref reader), Optional(ref reader), reader.Flag() ? MemberPromotion.Manual : MemberPromotion.Automatic),
            RemoveKind => new RemoveMember(Text(ref reader)),
            PromoteKind => new PromoteMember(Text(ref reader)),
            ReplaceKind => new ReplaceMember(Text(ref reader), Optional(ref reader), Optional(ref reader), Optional(ref reader)),
            MoveLeaderKind => new MoveLeader(Optional(ref reader)),
            AdmitKind => new AdmitNode(Node(reader.UInt64()), Text(ref reader), reader.Flag(), Text(ref reader), Text(ref reader), new LogIndex(reader.Varint())),
            MoveKind => new MoveMember(Text(ref reader), Text(ref reader)),
            _ => throw new FormatException($"Unknown membership change type {kind}."),
        };
        return new MemberChangeFrame(request, isRepeated, attributes is null ? change : new ChangeWithUrls(change, attributes));
    }

    public static FrameKind Write(ByteWriter writer, MemberChangeOutcomeFrame frame)
    {
        var answer = frame.Answer;
        writer.Varint(frame.Request);
        if (answer.Error is { } error)
        {
            writer.Byte((byte)(error + 1));
            writer.Text(TextLimit.Shorten(answer.Message ?? "", MessageBytesMax));
            return FrameKind.MemberChangeOutcome;
        }

        writer.Byte(0);
        writer.UInt64(answer.Member.Value);
        writer.Flag(answer.Changed);
        writer.UInt64(answer.Leader?.Value ?? 0);
        writer.Varint(answer.At.Value);
        writer.Bytes(answer.Members.Encode());
        return FrameKind.MemberChangeOutcome;
    }

    public static MemberChangeOutcomeFrame ReadAnswer(ref ByteReader reader)
    {
        var request = reader.Varint();
        var outcome = reader.Byte();
        if (outcome != 0)
        {
            var error = reader.Error(outcome);
            return new MemberChangeOutcomeFrame(request, MemberChangeOutcome.Refuse(error, reader.Text(MessageBytesMax)));
        }

        var member = new MemberId(reader.UInt64());
        var changed = reader.Flag();
        var leader = reader.UInt64();
        var at = new LogIndex(reader.Varint());
        var members = reader.Configuration();
        return new MemberChangeOutcomeFrame(request, new MemberChangeOutcome(null, null, member, changed, leader == 0 ? null : new NodeId(leader), at, members));
    }

    private static void WriteOptional(ByteWriter writer, string? text)
    {
        writer.Flag(text is not null);
        if (text is not null)
            writer.Text(text);
    }

    private static string? Optional(ref ByteReader reader) => reader.Flag() ? Text(ref reader) : null;

    private static string Text(ref ByteReader reader) => reader.Text(TextBytesMax);

    private static NodeId Node(ulong value) => value == 0 ? throw new FormatException("The node ID must not be 0.") : new NodeId(value);
}
