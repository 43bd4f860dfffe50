using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Segments;

namespace Lutra.Storage.Log.Recovery;

/// <summary>
/// Decides what follows the last complete batch: nothing, a torn write that was never acknowledged, or damage
/// (docs/design/decisions/log.md). A write begins only after the previous one is durable, so only the next batch can be torn. It is dropped
/// unless something proves that it was complete: it is confirmed, a record of a later batch exists, or no part of it is missing.
/// </summary>
/// <param name="used">The number of segments with complete batches; they end at <paramref name="endOffset"/> of the last one.</param>
internal sealed class Tail(
    IFiles files, LogIdentity identity, IReadOnlyList<Segment> segments, int used, long endOffset, ulong lastBatch, ulong confirmedBatches)
{
    private const int ChunkBytes = 256 * 1024;

    public void Settle()
    {
        if (confirmedBatches > lastBatch)
        {
            CoveragePoints.ConfirmedBatchNotWhole.Hit();
            throw Damage($"batch {lastBatch + 1} is incomplete, although all batches up to {confirmedBatches} were synced");
        }
        Segment? torn = null;
        var (tornFrom, tornTo) = (0L, 0L);
        for (var at = Math.Max(0, used - 1); at < segments.Count; at++)
        {
            var from = at < used ? endOffset : 0;
            var written = FindWrittenEnd(segments[at], from);
            if (written == from)
                continue;
            if (at > used)
            {
                CoveragePoints.SpareCleared.Hit();
                ClearSpare(segments[at], written);
                continue;
            }
            if (torn is not null)
                throw Damage($"batch {lastBatch + 1} is incomplete, but data follows it in two segments");
            (torn, tornFrom, tornTo) = (segments[at], from, written);
        }
        if (torn is null)
            return;
        if (!IsPartlyWritten(torn, tornFrom, tornTo))
        {
            CoveragePoints.WholeBatchFailsItsChecksums.Hit();
            throw new DamagedFileException(torn.File.Path, tornFrom,
                $"checksum mismatch in batch {lastBatch + 1}, which was written completely");
        }
        CoveragePoints.TornTailDropped.Hit();
        Clear(torn, tornFrom, tornTo);
    }

    /// <summary>
    /// Returns the end of the last nonzero byte, or <paramref name="from"/> if all are zero. Throws if it finds a record of a later batch.
    /// </summary>
    private long FindWrittenEnd(Segment segment, long from)
    {
        var seed = identity.Seed(segment.Number);
        var buffer = new byte[(int)Math.Min(ChunkBytes, segment.SizeBytes - from) + RecordHeader.SizeBytes];
        var written = from;
        for (var chunk = from; chunk < segment.SizeBytes; chunk += ChunkBytes)
        {
            var bytes = buffer.AsSpan(0, segment.File.Read(buffer, chunk));
            var last = bytes.LastIndexOfAnyExcept((byte)0);
            if (last < 0)
                continue;
            written = chunk + last + 1;
            for (var at = bytes.IndexOfAnyExcept((byte)0) & ~7; at + RecordHeader.SizeBytes <= bytes.Length && at <= last; at += 8)
            {
                if (RecordHeader.TryRead(bytes[at..], seed, out var header) && header.Batch > lastBatch + 1)
                {
                    CoveragePoints.LaterBatchFound.Hit();
                    throw Damage($"batch {lastBatch + 1} is incomplete, but a record of batch {header.Batch} follows at byte {chunk + at} of {segment.File.Path}");
                }
            }
        }
        return written;
    }

    // Only the next segment can hold a torn batch. In later ones a stray byte is harmless, and a header proves a later batch.
    private void ClearSpare(Segment segment, long written)
    {
        if (SegmentHeader.Read(ReadBytes(segment, 0, SegmentHeader.SizeBytes), identity, segment.Number, segment.File.Path) is not null)
            throw Damage($"batch {lastBatch + 1} is incomplete, but segment {segment.Number} was started after it");
        Clear(segment, 0, written);
    }

    private bool IsPartlyWritten(Segment segment, long from, long to)
    {
        // Eight leading zeros: an earlier recovery cleared a part of the torn batch. No record begins like that.
        if (!ReadBytes(segment, from, sizeof(ulong)).AsSpan().ContainsAnyExcept((byte)0))
        {
            CoveragePoints.TornTailHalfCleared.Hit();
            return true;
        }
        if (from == 0)
        {
            var header = ReadBytes(segment, 0, SegmentHeader.SizeBytes);
            if (SegmentHeader.Read(header, identity, segment.Number, segment.File.Path) is null)
                return to < SegmentHeader.UsedBytes || !header.AsSpan().ContainsAnyExcept((byte)0);
            from = SegmentHeader.SizeBytes;
        }
        var scanner = new RecordScanner(segment.File, identity.Seed(segment.Number), from, segment.SizeBytes, keepsPayloads: false);
        while (scanner.TryRead(out var whole, out _))
        {
            if (whole.Batch != lastBatch + 1 || whole.EndsBatch)
                return false;
        }
        var bad = scanner.Offset;
        var length = scanner.TryReadHeader(out var record) ? RecordHeader.SizeBytes + record.PayloadLength + 1 : RecordHeader.SizeBytes;
        return to < bad + length || Sectors.AnyIsUnwritten(ReadBytes(segment, bad, length), bad);
    }

    private static void Clear(Segment segment, long from, long to)
    {
        var zeros = new byte[(int)Math.Min(to - from, ChunkBytes)];
        while (from < to)
        {
            var count = (int)Math.Min(zeros.Length, to - from);
            segment.File.Write(zeros.AsSpan(0, count), from);
            from += count;
        }
        segment.File.Sync();
    }

    private static byte[] ReadBytes(Segment segment, long offset, int count)
    {
        var bytes = new byte[count];
        segment.File.Read(bytes, offset);
        return bytes;
    }

    // Names the offset where the batch should be.
    private DamagedFileException Damage(string reason)
    {
        if (segments.Count == 0)
            return new DamagedFileException($"{files.Location}/{SegmentName.Folder}", 0, reason);
        var isInNext = used == 0 || (used < segments.Count && ReadBytes(segments[used], 0, SegmentHeader.SizeBytes).AsSpan().ContainsAnyExcept((byte)0));
        return isInNext
            ? new DamagedFileException(segments[used].File.Path, SegmentHeader.SizeBytes, reason)
            : new DamagedFileException(segments[used - 1].File.Path, endOffset, reason);
    }
}
