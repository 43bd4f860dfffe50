using Lutra.Keyspace.Reads;

namespace Lutra.Node.Watches;

/// <summary>How far a watch has come in the changes that it reads itself (<see cref="UnreadChanges"/>).</summary>
/// <param name="BatchBytesMax">The limit for the next batch.</param>
/// <param name="IsSplit">The previous batch was partial.</param>
internal readonly record struct ReadProgress(ChangePosition Position, long BatchBytesMax, bool IsSplit);

/// <summary>Everything that determines the next part of a watch's unread changes.</summary>
/// <param name="HasPrevious">The previous values of its first revision are not compacted.</param>
internal readonly record struct PartRequest(
    ReadProgress From, ChangePosition End, bool HasPrevious, WatchInterest Interest, bool AllowsPartial, ulong ClearedAt);

/// <summary>A batch that was read from the tables.</summary>
/// <param name="LastRevision">Where the last revision among its events begins.</param>
internal sealed record Part(PartRequest Request, EncodedEvents Events, long SizeBytes, ChangePosition LastRevision, ReadProgress Next)
{
    public long HeldBytes => SizeBytes + Request.Interest.SizeBytes;
}

/// <summary>
/// The parts that watches have last read from the tables, so that watches which go through a large revision together read and encode it
/// once. The first one does the work, which lets the others keep up. Thread-safe.
/// </summary>
internal sealed class RecentParts(int sizeBytesMax)
{
    private const int CountMax = 64;

    private readonly Lock gate = new();
    private readonly Queue<Part> parts = new();
    private long sizeBytes;

    public bool IsEmpty => Volatile.Read(ref sizeBytes) == 0;

    public Part? Find(PartRequest request)
    {
        lock (gate)
            return parts.FirstOrDefault(part => part.Request == request);
    }

    public void Add(Part part)
    {
        if (part.HeldBytes > sizeBytesMax)
            return;
        lock (gate)
        {
            if (parts.Any(known => known.Request == part.Request))
                return;
            parts.Enqueue(part);
            for (sizeBytes += part.HeldBytes; sizeBytes > sizeBytesMax || parts.Count > CountMax;)
                sizeBytes -= parts.Dequeue().HeldBytes;
        }
    }

    public void Clear()
    {
        lock (gate)
        {
            parts.Clear();
            sizeBytes = 0;
        }
    }
}
