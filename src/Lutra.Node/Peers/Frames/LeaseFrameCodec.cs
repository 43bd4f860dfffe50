using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// Lease: request, count, then for each question the lease and u8 whether it renews. LeaseReply: request, count, then for each u8: 0,
/// followed by the time to live and the remaining time in seconds; or one more than the value of <see cref="LutraError"/>, followed by the
/// message. Varints unless noted.
/// </summary>
internal static class LeaseFrameCodec
{
    private const int MessageBytesMax = 1024;

    public static FrameKind Write(ByteWriter writer, LeaseFrame frame)
    {
        writer.Varint(frame.Request);
        writer.Varint((ulong)frame.Questions.Count);
        foreach (var (lease, renews) in frame.Questions)
        {
            writer.Varint((ulong)lease);
            writer.Flag(renews);
        }

        return FrameKind.Lease;
    }

    public static LeaseFrame ReadQuestions(ref ByteReader reader)
    {
        var request = reader.Varint();
        var questions = new LeaseQuestion[reader.Count(itemBytesMin: 2, LeaseFrame.QuestionsMax)];
        for (var at = 0; at < questions.Length; at++)
            questions[at] = new LeaseQuestion((long)reader.Varint(), reader.Flag());
        return new LeaseFrame(request, questions);
    }

    public static FrameKind Write(ByteWriter writer, LeaseReplyFrame frame)
    {
        writer.Varint(frame.Request);
        writer.Varint((ulong)frame.Answers.Count);
        foreach (var answer in frame.Answers)
        {
            if (answer.Error is { } error)
            {
                writer.Byte((byte)(error + 1));
                writer.Text(TextLimit.Shorten(answer.Message ?? "", MessageBytesMax));
                continue;
            }

            writer.Byte(0);
            writer.Varint((ulong)answer.TtlSeconds);
            writer.Varint((ulong)answer.RemainingSeconds);
        }

        return FrameKind.LeaseReply;
    }

    public static LeaseReplyFrame ReadReply(ref ByteReader reader)
    {
        var request = reader.Varint();
        var answers = new LeaseAnswer[reader.Count(itemBytesMin: 2, LeaseFrame.QuestionsMax)];
        for (var at = 0; at < answers.Length; at++)
            answers[at] = ReadAnswer(ref reader);
        return new LeaseReplyFrame(request, answers);
    }

    private static LeaseAnswer ReadAnswer(ref ByteReader reader)
    {
        var outcome = reader.Byte();
        if (outcome == 0)
            return LeaseAnswer.Left(reader.VarintLong(), reader.VarintLong());
        var error = reader.Error(outcome);
        return new LeaseAnswer(error, reader.Text(MessageBytesMax), 0, 0);
    }
}
