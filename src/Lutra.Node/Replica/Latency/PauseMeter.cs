namespace Lutra.Node.Latency;

/// <summary>
/// Measures how long the process is kept from running, by how late a timer fires. The timer's thread has no other work, so that load does
/// not count. Its intervals vary, or they could fall in step with periodic pauses, such as those of a CPU limit.
/// </summary>
internal sealed class PauseMeter(NodeClock clock)
{
    private static readonly int[] IntervalsMillis = [130, 250, 170, 90, 210, 140, 260, 180, 100, 220];

    private readonly RecentDelays delays = new(clock);
    private long dueMillis;
    private int turn;

    /// <summary>How long work that arrives at a random moment waits for the process, on average. Thread-safe.</summary>
    public int Millis => delays.Mean() ?? 0;

    /// <summary>Returns the milliseconds after which the timer must call <see cref="Fired"/>.</summary>
    public int Schedule()
    {
        turn = (turn + 1) % IntervalsMillis.Length;
        dueMillis = clock.NowMillis + IntervalsMillis[turn];
        return IntervalsMillis[turn];
    }

    public void Fired() => delays.Add(clock.NowMillis - dueMillis);
}
