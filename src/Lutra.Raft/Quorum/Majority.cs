namespace Lutra.Raft.Quorum;

/// <summary>The arithmetic of majorities.</summary>
internal static class Majority
{
    /// <summary>The smallest majority of this many voters.</summary>
    public static int Of(int voters) => (voters / 2) + 1;

    /// <summary>
    /// The highest value that a majority of <paramref name="values"/> has reached; 0 if the span is empty. Sorts the span by insertion,
    /// because there are few voters.
    /// </summary>
    public static ulong Reached(Span<ulong> values)
    {
        for (var i = 1; i < values.Length; i++)
        {
            var value = values[i];
            var at = i;
            for (; at > 0 && values[at - 1] > value; at--)
                values[at] = values[at - 1];
            values[at] = value;
        }

        return values.IsEmpty ? 0 : values[values.Length - Of(values.Length)];
    }

    /// <summary>
    /// What both halves of a joint configuration have reached (Raft paper, section 6; pitfall M03). Without a joint phase, <paramref
    /// name="outgoing"/> is empty.
    /// </summary>
    public static ulong ReachedJointly(Span<ulong> incoming, Span<ulong> outgoing) =>
        outgoing.IsEmpty ? Reached(incoming) : Math.Min(Reached(incoming), Reached(outgoing));
}
