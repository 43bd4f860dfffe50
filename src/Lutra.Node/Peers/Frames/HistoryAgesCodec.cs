using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>The compacted revision and its age, a count of samples, and for each a revision and its age. All varints.</summary>
internal static class HistoryAgesCodec
{
    private const int SamplesMax = 2048;

    public static void Write(ByteWriter writer, HistoryAgesFrame ages)
    {
        Write(writer, ages.Compaction);
        writer.Varint(ages.Revisions.Count);
        foreach (var age in ages.Revisions)
            Write(writer, age);
    }

    public static HistoryAgesFrame Read(ref ByteReader reader)
    {
        var compaction = ReadAge(ref reader);
        var revisions = new RevisionAge[reader.Count(itemBytesMin: 2, SamplesMax)];
        foreach (ref var age in revisions.AsSpan())
            age = ReadAge(ref reader);
        return new HistoryAgesFrame(compaction, revisions);
    }

    private static void Write(ByteWriter writer, RevisionAge age)
    {
        writer.Varint(age.Revision);
        writer.Varint(age.AgeMillis);
    }

    private static RevisionAge ReadAge(ref ByteReader reader) => new(reader.VarintLong(), reader.VarintLong());
}
