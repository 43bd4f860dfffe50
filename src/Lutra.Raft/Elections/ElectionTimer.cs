namespace Lutra.Raft.Elections;

/// <summary>
/// Counts the ticks since the last sign of a leader. Each timeout is a new random number from electionTicks to twice that, from this node's
/// own stream (pitfall E14).
/// </summary>
internal sealed class ElectionTimer
{
    private readonly int electionTicks;
    private readonly Random random;
    private int elapsedTicks;
    private int limitTicks;

    public ElectionTimer(int electionTicks, Random random)
    {
        this.electionTicks = electionTicks;
        this.random = random;
        Redraw();
    }

    /// <summary>Counts one tick. True if the timeout has passed.</summary>
    public bool Tick() => ++elapsedTicks >= limitTicks;

    /// <summary>A leader was heard, or a vote was granted (pitfall E10).</summary>
    public void Reset() => elapsedTicks = 0;

    /// <summary>Starts another attempt.</summary>
    public void Redraw()
    {
        elapsedTicks = 0;
        limitTicks = random.Next(electionTicks, 2 * electionTicks);
    }
}
