using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Segments;

namespace Lutra.Storage.Log.Recovery;

/// <summary>Reads what is left of a log from its segments alone, and changes nothing.</summary>
internal sealed class LogSalvage : IDisposable
{
    private readonly List<IFile> segments = [];

    // Without those that a later record replaces, so their indexes ascend.
    private readonly List<Record> records = [];

    public LogSalvage(IFiles files, LogIdentity identity)
    {
        uint? link = null;
        foreach (var name in files.List(SegmentName.Folder))
        {
            if (!SegmentName.TryParse(name, out var number))
                continue;
            var (file, seed) = (files.Open(SegmentName.PathOf(number), writable: false), identity.Seed(number));
            segments.Add(file);
            foreach (var (header, offset) in ReadableRecords.Of(file, seed))
            {
                while (records.Count > 0 && Last.Index.Value >= header.Index)
                    records.RemoveAt(records.Count - 1);
                records.Add(new Record(header.Position, file, seed, offset, FollowsGap: header.Previous != link));
                link = header.Checksum;
            }
        }
    }

    /// <summary>The last entry of which there is a trace.</summary>
    public LogPosition Last => records.Count > 0 ? records[^1].Position : LogPosition.Zero;

    /// <summary>The term of an entry; null if it is not in the log.</summary>
    public Term? TermAt(LogIndex index) => records.Find(record => record.Position.Index == index)?.Position.Term;

    /// <summary>The entries that follow a position, up to the first that is missing or damaged.</summary>
    public IEnumerable<Entry> After(LogPosition start)
    {
        if (TermAt(start.Index) is { } term && term != start.Term)
            yield break;
        var last = start;
        foreach (var record in records.Where(record => record.Position.Index > start.Index))
        {
            var follows = record.Position.Index == last.Index.Next && record.Position.Term >= last.Term;
            if (!follows || (record.FollowsGap && last != start) || TryRead(record) is not { } entry)
                yield break;
            last = record.Position;
            yield return entry;
        }
    }

    public void Dispose() => segments.ForEach(file => file.Dispose());

    private static Entry? TryRead(Record record)
    {
        try
        {
            // Reading ahead could meet a bad sector of a later entry.
            var scanner = new RecordScanner(record.File, record.Seed, record.Offset, long.MaxValue, keepsPayloads: true, bufferBytes: 0);
            return scanner.TryRead(out var header, out var payload)
                ? new Entry(header.Position.Index, header.Position.Term, header.Kind, payload)
                : null;
        }
        catch (DamagedFileException)
        {
            return null;
        }
    }

    /// <param name="FollowsGap">Records before it are lost, and may have replaced earlier ones.</param>
    private sealed record Record(LogPosition Position, IFile File, uint Seed, long Offset, bool FollowsGap);
}
