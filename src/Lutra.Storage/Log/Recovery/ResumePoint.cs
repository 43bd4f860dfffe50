using Lutra.Raft;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Segments;

namespace Lutra.Storage.Log.Recovery;

/// <summary>
/// A place in a damaged log before which nothing is needed. A record replaces the entries from its index on, so each one before this
/// place is either replaced or at an index that the tables contain (docs/design/decisions/log.md).
/// </summary>
/// <param name="Position">The entry before this place.</param>
/// <param name="Batches">The number of complete batches before it.</param>
/// <param name="Link">The checksum field of the record before it.</param>
internal sealed record ResumePoint(Segment Segment, long Offset, LogPosition Position, ulong Batches, uint Link)
{
    /// <summary>The last such place; null if there is none.</summary>
    /// <param name="contained">The position of the tables.</param>
    public static ResumePoint? Find(IEnumerable<Segment> segments, LogIdentity identity, LogPosition contained)
    {
        ResumePoint? last = null;
        foreach (var segment in segments)
        {
            foreach (var (record, offset) in ReadableRecords.Of(segment.File, identity.Seed(segment.Number)))
            {
                if (record.Index <= contained.Index.Value)
                {
                    var end = offset + RecordHeader.RecordBytes(record.PayloadLength);
                    last = new(segment, end, record.Position, record.EndsBatch ? record.Batch : record.Batch - 1, record.Checksum);
                }
                else if (record.Position == new LogPosition(contained.Index.Next, contained.Term))
                {
                    // One leader created both entries, so this one follows that of the tables, even if its record is unreadable.
                    last = new(segment, offset, contained, record.Batch - 1, record.Previous);
                }
            }
        }

        return last;
    }
}
