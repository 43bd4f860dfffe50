namespace Lutra.Raft.Replication;

/// <summary>
/// The appends in flight to one follower, limited in number and in bytes, so that a slow follower needs only limited memory (pitfall F03).
/// The first append is always allowed, whatever its size.
/// </summary>
internal sealed class InflightWindow(int appendsMax, int bytesMax)
{
    private readonly Queue<(LogIndex Last, int SizeBytes)> appends = new();
    private long bytes;

    public int Count => appends.Count;

    public long Bytes => bytes;

    public bool IsFull => appends.Count >= appendsMax || bytes >= bytesMax;

    /// <summary>An append that ends with <paramref name="last"/> was sent. They are sent in ascending order.</summary>
    public void Add(LogIndex last, int sizeBytes)
    {
        appends.Enqueue((last, sizeBytes));
        bytes += sizeBytes;
    }

    /// <summary>Everything up to <paramref name="matched"/> has arrived.</summary>
    public void FreeUpTo(LogIndex matched)
    {
        while (appends.TryPeek(out var first) && first.Last <= matched)
        {
            appends.Dequeue();
            bytes -= first.SizeBytes;
        }
    }

    public void Clear()
    {
        appends.Clear();
        bytes = 0;
    }
}
