using Lutra.Raft;

namespace Lutra.Node.Replica.State;

/// <summary>Measures in ticks how far this node is behind with applying committed entries, or with flushing them. Loop only.</summary>
/// <param name="millisMax">Beyond this delay the node has failed or is catching up, and others should not wait for it.</param>
internal sealed class ApplyDelay(long millisMax)
{
    private const int PeakKeptMillis = 60_000;

    private readonly Queue<(LogIndex Committed, long AtMillis)> unapplied = new();
    private LogIndex overdue;
    private long? flushBehindSince;

    // Each is later and shorter than the one before it.
    private readonly List<(long Millis, long AtMillis)> peaks = [];

    /// <summary>The longest that a committed entry has waited in the last minute, up to about the maximum delay.</summary>
    public long PeakMillis => peaks.Count > 0 ? peaks[0].Millis : 0;

    /// <returns>The delay in milliseconds; 0 if there is none, or if it is too long to wait for.</returns>
    public long Tick(long nowMillis, LogIndex committed, LogIndex applied, bool isFlushBehind)
    {
        if (committed > applied)
            unapplied.Enqueue((committed, nowMillis));
        while (unapplied.TryPeek(out var sample) && (sample.Committed <= applied || nowMillis - sample.AtMillis > millisMax))
            overdue = unapplied.Dequeue().Committed;
        var waitedMillis = unapplied.TryPeek(out var oldest) ? nowMillis - oldest.AtMillis : 0;
        RecordPeak(waitedMillis, nowMillis);
        flushBehindSince = isFlushBehind ? flushBehindSince ?? nowMillis : null;
        var delay = Math.Max(waitedMillis, nowMillis - (flushBehindSince ?? nowMillis));
        return overdue > applied || delay > millisMax ? 0 : delay;
    }

    private void RecordPeak(long millis, long nowMillis)
    {
        peaks.RemoveAll(peak => peak.Millis <= millis || nowMillis - peak.AtMillis > PeakKeptMillis);
        peaks.Add((millis, nowMillis));
    }
}
