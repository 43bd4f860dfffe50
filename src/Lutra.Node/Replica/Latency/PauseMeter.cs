using Lutra.Node.Model;

namespace Lutra.Node.Replica.Latency;

/// <summary>
/// Measures how long the process is kept from running, by how late a timer fires. The timer's thread has no other work, so that load does
/// not count. Its intervals vary, or they could fall in step with periodic pauses, such as those of a CPU limit.
/// </summary>
internal sealed class PauseMeter
{
    private static readonly int[] IntervalsMillis = [130, 250, 170, 90, 210, 140, 260, 180, 100, 220];

    private readonly NodeClock clock;
    private readonly RecentDelays delays;
    private long scheduledMillis;
    private long dueMillis;
    private int turn;

    // Samples do not age during a pause. Otherwise each long pause would expire the previous one, and be ignored as a single stall.
    public PauseMeter(NodeClock clock) => (this.clock, delays) = (clock, new RecentDelays(() => Volatile.Read(ref scheduledMillis)));

    /// <summary>How long work that arrives at a random moment waits for the process, on average. Thread-safe.</summary>
    public int Millis => delays.Mean() ?? 0;

    /// <summary>Returns the milliseconds after which the timer must call <see cref="Fired"/>.</summary>
    public int Schedule()
    {
        turn = (turn + 1) % IntervalsMillis.Length;
        dueMillis = clock.NowMillis + IntervalsMillis[turn];
        Interlocked.Add(ref scheduledMillis, IntervalsMillis[turn]);
        return IntervalsMillis[turn];
    }

    public void Fired() => delays.Add(clock.NowMillis - dueMillis);
}
