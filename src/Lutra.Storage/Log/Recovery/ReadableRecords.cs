using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;

namespace Lutra.Storage.Log.Recovery;

/// <summary>Finds the records of a damaged segment whose headers are intact. It does not check their payloads or their order.</summary>
internal static class ReadableRecords
{
    private const int ChunkBytes = 256 * 1024;
    private const int AlignmentBytes = 8;

    public static IEnumerable<(RecordHeader Header, long Offset)> Of(IFile file, uint seed)
    {
        var (buffer, length) = (new byte[ChunkBytes + RecordHeader.SizeBytes], file.Length);
        for (long offset = SegmentHeader.SizeBytes; offset < length;)
        {
            var chunk = offset - (offset % ChunkBytes);
            Read(file, buffer, chunk);
            if (!buffer.AsSpan().ContainsAnyExcept((byte)0))
                offset = chunk + ChunkBytes;
            while (offset < chunk + ChunkBytes)
            {
                var isRecord = RecordHeader.TryRead(buffer.AsSpan((int)(offset - chunk)), seed, out var header)
                    && header.PayloadLength < length - offset - RecordHeader.SizeBytes;
                if (isRecord)
                    yield return (header, offset);
                offset += isRecord ? RecordHeader.RecordBytes(header.PayloadLength) : AlignmentBytes;
            }
        }
    }

    /// <summary>Unreadable sectors become zeros.</summary>
    private static void Read(IFile file, Span<byte> target, long offset)
    {
        try
        {
            target[file.Read(target, offset)..].Clear();
        }
        catch (DamagedFileException) when (target.Length > Sectors.SizeBytes)
        {
            for (var at = 0; at < target.Length; at += Sectors.SizeBytes)
                Read(file, target[at..Math.Min(target.Length, at + Sectors.SizeBytes)], offset + at);
        }
        catch (DamagedFileException)
        {
            target.Clear();
        }
    }
}
