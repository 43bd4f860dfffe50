namespace Lutra.Node.Replica.Transfer;

/// <summary>A part of one file of a transfer.</summary>
internal readonly record struct Chunk(int File, long OffsetBytes, int LengthBytes);

/// <summary>
/// The flow control of one transfer. Each request of the receiver acknowledges everything before its position, and the sender stays a number
/// of chunks ahead of it. However slow the link is, a chunk is sent again only if it is still missing after something sent later has
/// arrived, or after the connection broke. Loop only, except <see cref="TakeChunk"/>.
/// </summary>
internal sealed class SendWindow(long[] fileBytes, int chunkBytes, long startMillis, int chunksMax)
{
    // More than the interval of repeated requests, between which a chunk may have left the queue unnoticed.
    private const long LostAfterMillis = 1500;

    private readonly Lock gate = new();
    private readonly Queue<(int File, long OffsetBytes)> inFlight = new();
    private (int File, long OffsetBytes) acknowledged;
    private (int File, long OffsetBytes) next;
    private long activeMillis = startMillis;
    private bool wasInterrupted;

    /// <summary>The receiver has requested something.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>When the receiver last acknowledged more, or when the transfer began.</summary>
    public long ProgressMillis { get; private set; } = startMillis;

    public long TotalBytes { get; } = fileBytes.Sum();

    public long AcknowledgedBytes => fileBytes.Take(acknowledged.File).Sum() + acknowledged.OffsetBytes;

    /// <summary>The connection broke, so the next request says where to resume.</summary>
    public void Interrupt() => wasInterrupted = true;

    /// <summary>The receiver has everything before this position. An invalid position is ignored.</summary>
    /// <param name="isLinkBusy">Chunks may still be queued on this side of the connection.</param>
    /// <param name="deliveredMillis">What left the queue before this time has arrived.</param>
    public void Acknowledge(int file, long offsetBytes, bool isLinkBusy, long deliveredMillis, long nowMillis)
    {
        if (file < 0 || file > fileBytes.Length || offsetBytes < 0 || offsetBytes >= (file < fileBytes.Length ? fileBytes[file] : 1))
            return;
        var position = (file, offsetBytes);
        lock (gate)
        {
            if (!HasStarted || position.CompareTo(acknowledged) > 0)
                (acknowledged, ProgressMillis, activeMillis) = (position, nowMillis, nowMillis);
            if (isLinkBusy)
                activeMillis = nowMillis;
            if (wasInterrupted || deliveredMillis - activeMillis >= LostAfterMillis || position.CompareTo(next) > 0)
            {
                inFlight.Clear();
                (acknowledged, next, activeMillis, wasInterrupted) = (position, position, nowMillis, false);
            }

            while (inFlight.TryPeek(out var start) && start.CompareTo(acknowledged) < 0)
                inFlight.Dequeue();
            HasStarted = true;
        }
    }

    /// <summary>The next chunk to send; null if the window is full or everything was sent.</summary>
    public Chunk? TakeChunk()
    {
        lock (gate)
        {
            if (!HasStarted || inFlight.Count >= chunksMax || next.File == fileBytes.Length)
                return null;
            inFlight.Enqueue(next);
            var leftBytes = fileBytes[next.File] - next.OffsetBytes;
            var chunk = new Chunk(next.File, next.OffsetBytes, (int)Math.Min(chunkBytes, leftBytes));
            next = leftBytes > chunkBytes ? (next.File, next.OffsetBytes + chunkBytes) : (next.File + 1, 0);
            return chunk;
        }
    }
}
