namespace Lutra.Storage.Log;

/// <param name="SegmentSizeBytes">
/// The size of a segment once the log has grown; a multiple of 512, at least 4 KiB. The first ones are smaller (8 MiB, 8 MiB, 16 MiB, …),
/// so that an idle node uses little disk.
/// </param>
/// <param name="SpareSegments">Zero-filled segments beyond the current one. With them a full disk never makes a sync fail.</param>
/// <param name="WriteBytesMax">The most bytes of one write, unless a single entry is larger.</param>
internal sealed record LogOptions(int SegmentSizeBytes = 64 * 1024 * 1024, int SpareSegments = 1, int WriteBytesMax = 4 * 1024 * 1024)
{
    internal const int SegmentSizeBytesMin = 4096;
    internal const int SegmentSizeStepBytes = Format.Sectors.SizeBytes;

    /// <summary>The largest payload of any entry.</summary>
    internal const int LargeEntryBytesMax = 16 * 1024 * 1024;

    internal const int FirstSegmentBytes = 8 * 1024 * 1024;

    /// <summary>The largest payload that fits every segment. For a larger entry, a segment is extended first.</summary>
    public int EntryBytesMax => Math.Min(SegmentSizeBytes, FirstSegmentBytes) - Format.SegmentHeader.SizeBytes - Format.RecordHeader.OverheadBytesMax;

    internal int SizeOf(ulong segmentNumber)
    {
        var doublings = (int)Math.Min(segmentNumber <= 2 ? 0 : segmentNumber - 2, 16);
        return (int)Math.Min(SegmentSizeBytes, (long)FirstSegmentBytes << doublings);
    }

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(SegmentSizeBytes, SegmentSizeBytesMin);
        if (SegmentSizeBytes % SegmentSizeStepBytes != 0)
            throw new ArgumentOutOfRangeException(nameof(SegmentSizeBytes), SegmentSizeBytes, "Must be a multiple of 512.");
        ArgumentOutOfRangeException.ThrowIfLessThan(SpareSegments, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(WriteBytesMax, 4096);
    }
}
