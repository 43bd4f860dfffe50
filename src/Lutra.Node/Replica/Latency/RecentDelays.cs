using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Replica.Latency;

/// <summary>The samples of a delay from the last three seconds, in milliseconds. Thread-safe.</summary>
internal sealed class RecentDelays(Func<long> nowMillis)
{
    private const int WindowMillis = 3000;

    private readonly Queue<(long AtMillis, int Millis)> samples = new();

    public void Add(long millis)
    {
        lock (samples)
        {
            Expire();
            samples.Enqueue((nowMillis(), (int)Math.Clamp(millis, 0, LatencyFrame.MillisMax)));
        }
    }

    /// <summary>Leaves out the longest sample, so that a single stall counts for nothing. Null if no other remains.</summary>
    public int? Mean()
    {
        lock (samples)
        {
            Expire();
            return samples.Count < 2 ? null : (samples.Sum(one => one.Millis) - samples.Max(one => one.Millis)) / (samples.Count - 1);
        }
    }

    private void Expire()
    {
        while (samples.TryPeek(out var oldest) && nowMillis() - oldest.AtMillis > WindowMillis)
            samples.Dequeue();
    }
}
