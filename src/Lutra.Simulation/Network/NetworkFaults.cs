namespace Lutra.Simulation.Network;

/// <summary>The quality of the simulated network while no link is cut. Probabilities are per send.</summary>
/// <param name="DelayMin">The shortest time from send to arrival.</param>
/// <param name="DelayMax">The longest time. Each delay is uniformly distributed between the two.</param>
/// <param name="Reset">The probability that the connection breaks during a send. A part of the bytes arrives, then both ends see the
/// failure.</param>
/// <param name="Stall">The probability that these and all later bytes of the connection wait, as if packets were lost and sent
/// again.</param>
/// <param name="StallMax">The longest such wait.</param>
/// <param name="SplitReads">Whether bytes arrive in random pieces instead of as they were sent.</param>
/// <param name="BytesPerMillisecond">The bandwidth of one direction of a connection; 0: no limit.</param>
internal sealed record NetworkFaults(
    TimeSpan DelayMin, TimeSpan DelayMax, double Reset, double Stall, TimeSpan StallMax, bool SplitReads, long BytesPerMillisecond)
{
    /// <summary>The share of sends that take 10 to 50 times as long.</summary>
    public double LongDelayChance { get; init; }

    /// <summary>A good local network.</summary>
    public static NetworkFaults None { get; } =
        new(TimeSpan.FromMicroseconds(50), TimeSpan.FromMicroseconds(500), Reset: 0, Stall: 0, TimeSpan.Zero, SplitReads: false, BytesPerMillisecond: 0);
}
