namespace Lutra.Simulation.Machine.Scheduling;

/// <summary>The order of events: by time, then by a random number from the seed, then by insertion.</summary>
internal readonly record struct EventKey(long AtTicks, uint TieBreak, ulong Sequence) : IComparable<EventKey>
{
    // Written by hand, because comparing tuples took a third of the queue's time.
    public int CompareTo(EventKey other)
    {
        if (AtTicks != other.AtTicks)
            return AtTicks < other.AtTicks ? -1 : 1;
        if (TieBreak != other.TieBreak)
            return TieBreak < other.TieBreak ? -1 : 1;
        return Sequence.CompareTo(other.Sequence);
    }
}
