using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// AppendRequest: term, previous position, commit index, round, count of entries; for each entry its term, kind (u8) and payload. Indexes
/// are implied, because entries follow the previous position without gaps. AppendWithOffer: the offer, then an AppendRequest.
/// Varints unless noted.
/// </summary>
internal static class AppendCodec
{
    /// <summary>Limits the array that is allocated before the entries are read.</summary>
    public const int EntriesMax = 32 * 1024;

    private const int EntryBytesMin = 3;

    public static FrameKind Write(ByteWriter writer, AppendRequest request)
    {
        var entries = request.Entries.Span;
        if (entries.Length > EntriesMax)
            throw new InvalidOperationException($"An append of {entries.Length} entries exceeds the limit of {EntriesMax}.");

        var hasOffer = request.Offer > LogIndex.Zero;
        if (hasOffer)
            writer.Index(request.Offer);
        writer.Term(request.Term);
        writer.Position(request.Previous);
        writer.Index(request.Commit);
        writer.Varint(request.Round);
        writer.Varint((ulong)entries.Length);
        var sizeBytes = 0;
        foreach (ref readonly var entry in entries)
            sizeBytes += entry.SizeBytes;
        writer.Reserve(sizeBytes);

        var expected = request.Previous.Index.Next;
        foreach (ref readonly var entry in entries)
        {
            if (entry.Index != expected)
                throw new InvalidOperationException($"Found entry {entry.Index} where entry {expected} was expected.");

            writer.Term(entry.Term);
            writer.Byte((byte)entry.Kind);
            writer.Bytes(entry.Payload.Span);
            expected = expected.Next;
        }

        return hasOffer ? FrameKind.AppendWithOffer : FrameKind.AppendRequest;
    }

    public static AppendRequest ReadRequest(ref ByteReader reader, NodeId from, NodeId to, bool hasOffer)
    {
        var offer = hasOffer ? reader.Index() : LogIndex.Zero;
        if (hasOffer && offer == LogIndex.Zero)
            throw new FormatException("An offer must not be zero.");
        var term = reader.Term();
        var previous = reader.Position();
        var commit = reader.Index();
        var round = reader.Varint();
        var count = reader.Count(EntryBytesMin, EntriesMax);
        if (previous.Index.Value > ulong.MaxValue - (ulong)count)
            throw new FormatException($"{count} entries after {previous} would overflow the log index.");

        var entries = count == 0 ? [] : new Entry[count];
        var index = previous.Index.Next;
        foreach (ref var entry in entries.AsSpan())
        {
            var entryTerm = reader.Term();
            var kind = (EntryKind)reader.Byte();
            if (kind is not (EntryKind.Empty or EntryKind.Command or EntryKind.Configuration))
                throw new FormatException($"Unknown entry type {(byte)kind}.");

            entry = new Entry(index, entryTerm, kind, reader.Bytes());
            index = index.Next;
        }

        return new AppendRequest(from, to, term, previous, entries, commit, round) { Offer = offer };
    }
}
