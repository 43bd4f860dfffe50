namespace Lutra.Node.Model;

/// <summary>A monotonic clock for all waits, and the wall clock, which only stamps commands because it may jump.</summary>
internal sealed class NodeClock(TimeProvider time)
{
    private readonly long startTimestamp = time.GetTimestamp();

    /// <summary>For measurements that need more than milliseconds.</summary>
    public TimeProvider Time => time;

    /// <summary>Milliseconds since the node's start; never goes back.</summary>
    public long NowMillis => (long)time.GetElapsedTime(startTimestamp).TotalMilliseconds;

    /// <summary>Unix time in milliseconds; may jump.</summary>
    public long WallMillis => time.GetUtcNow().ToUnixTimeMilliseconds();
}
