namespace Lutra.Bench.Compare;

/// <summary>The result of one workload on one system.</summary>
/// <param name="CpuMicros">CPU time of all nodes together for each operation.</param>
/// <param name="PeakBytes">The peak resident memory of the largest node.</param>
/// <param name="AnonymousBytes">The anonymous memory of the largest node at the end.</param>
/// <param name="DeviceBytes">What the disk wrote for each operation.</param>
/// <param name="DiskBytes">The space that all nodes take at the end.</param>
/// <param name="OtherCores">How many cores other programs used meanwhile.</param>
internal sealed record Measurement(
    double PerSecond, double P99Micros, double CpuMicros, double PeakBytes, double AnonymousBytes, double DeviceBytes, double DiskBytes,
    double OtherCores)
{
    /// <summary>The median of each figure on its own.</summary>
    public static Measurement Median(IReadOnlyList<Measurement> rounds)
    {
        double Middle(Func<Measurement, double> figure) => MedianOf(rounds.Select(figure));
        return new Measurement(
            Middle(one => one.PerSecond), Middle(one => one.P99Micros), Middle(one => one.CpuMicros), Middle(one => one.PeakBytes),
            Middle(one => one.AnonymousBytes), Middle(one => one.DeviceBytes), Middle(one => one.DiskBytes), Middle(one => one.OtherCores));
    }

    public static double MedianOf(IEnumerable<double> figures)
    {
        double[] sorted = [.. figures.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    public Measurement DividedBy(Measurement peer) => new(
        PerSecond / peer.PerSecond, P99Micros / peer.P99Micros, CpuMicros / peer.CpuMicros, PeakBytes / peer.PeakBytes,
        AnonymousBytes / peer.AnonymousBytes, DeviceBytes / peer.DeviceBytes, DiskBytes / peer.DiskBytes,
        Math.Max(OtherCores, peer.OtherCores));
}
