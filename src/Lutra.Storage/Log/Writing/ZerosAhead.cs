namespace Lutra.Storage.Log.Writing;

/// <summary>
/// Writes zeros ahead of small batches. The first sync of space that was only allocated also syncs the file system's metadata; with the
/// zeros, one sync does that for many batches. Large batches pay it themselves, which costs less than writing their space twice.
/// </summary>
internal sealed class ZerosAhead
{
    internal const int AheadBytes = 256 * 1024;
    internal const int LargeBatchBytes = 16 * 1024;

    // Of about the last eight batches.
    private int meanBatchBytes;

    /// <summary>Called before a batch is written, so that its sync covers the zeros.</summary>
    public void Write(BatchBuffer batch)
    {
        var (segment, end) = (batch.Segment, batch.Offset + batch.Length);
        meanBatchBytes += (batch.Length - meanBatchBytes) / 8;
        if (end > segment.ZerosEnd && Math.Max(meanBatchBytes, batch.Length) < LargeBatchBytes)
            segment.WriteZeros(end, end + Math.Min(AheadBytes, segment.SizeBytes - end));
    }
}
