using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Storage.Log.Segments;

internal static class EntryReader
{
    /// <summary>Reads entries of one range until there are about <paramref name="bytesMax"/> bytes, at least one entry.</summary>
    public static void Read(in DurableLog.RecordRange range, uint seed, List<Entry> entries, ref long bytes, int bytesMax)
    {
        var before = entries.Count;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                Scan(range with { First = range.First + (ulong)(entries.Count - before) }, seed, entries, ref bytes, bytesMax);
                return;
            }
            catch (DamagedFileException damage)
            {
                // A single read may be wrong although the disk is intact.
                if (attempt == 1)
                    continue;
                range.Segment.Damage ??= damage;
                throw;
            }
        }
    }

    private static void Scan(in DurableLog.RecordRange range, uint seed, List<Entry> entries, ref long bytes, int bytesMax)
    {
        var file = range.Segment.File;
        var bufferBytes = range.Length > 0 ? Math.Min(range.Length, RecordScanner.BufferBytesMax) : EntryIndex.SpacingBytes;
        var scanner = new RecordScanner(file, seed, range.Offset, range.Segment.SizeBytes, keepsPayloads: true, bufferBytes);
        for (var index = range.At; index <= range.Last && (entries.Count == 0 || bytes < bytesMax); index++)
        {
            var offset = scanner.Offset;
            if (!scanner.TryRead(out var header, out var payload))
                throw new DamagedFileException(file.Path, offset, $"checksum mismatch in log entry {index}");
            if (header.Index != index)
                throw new DamagedFileException(file.Path, offset, $"found entry {header.Index} where entry {index} was expected");
            if (index < range.First)
                continue;
            var entry = new Entry(header.Position.Index, header.Position.Term, header.Kind, payload);
            entries.Add(entry);
            bytes += entry.SizeBytes;
        }
    }
}
