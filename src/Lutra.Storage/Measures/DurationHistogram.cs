using System.Collections.Immutable;

namespace Lutra.Storage.Measures;

/// <summary>Durations in fixed buckets. Thread-safe; recording takes two interlocked additions and allocates nothing.</summary>
internal sealed class DurationHistogram(TimeProvider time)
{
    // From the sync of a fast disk to the longest request timeout.
    private static readonly long[] BoundsMicros =
    [
        50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000, 10_000_000,
    ];

    // The last one counts durations above the highest bound.
    private readonly long[] counts = new long[BoundsMicros.Length + 1];
    private long sumTicks;

    /// <summary>The inclusive upper bounds of the buckets in seconds; one more bucket follows the last.</summary>
    public static ImmutableArray<double> BoundsSeconds { get; } = [.. BoundsMicros.Select(micros => micros / 1e6)];

    /// <summary>Returns the timestamp for <see cref="Stop"/>.</summary>
    public long Start() => time.GetTimestamp();

    /// <summary>Records the time since <paramref name="startTimestamp"/>.</summary>
    public void Stop(long startTimestamp) => Record(time.GetElapsedTime(startTimestamp));

    public void Record(TimeSpan took)
    {
        var ticks = Math.Max(0, took.Ticks);
        Interlocked.Increment(ref counts[BucketOf(ticks)]);
        Interlocked.Add(ref sumTicks, ticks);
    }

    /// <summary>While others record, the sum may be ahead of the counts.</summary>
    public DurationCounts Read()
    {
        var read = ImmutableArray.CreateBuilder<long>(counts.Length);
        for (var at = 0; at < counts.Length; at++)
            read.Add(Interlocked.Read(ref counts[at]));
        return new DurationCounts(read.MoveToImmutable(), TimeSpan.FromTicks(Interlocked.Read(ref sumTicks)).TotalSeconds);
    }

    // Most durations are short, so the search begins at the lowest bucket.
    private static int BucketOf(long ticks)
    {
        var bucket = 0;
        while (bucket < BoundsMicros.Length && ticks > BoundsMicros[bucket] * TimeSpan.TicksPerMicrosecond)
            bucket++;
        return bucket;
    }
}

/// <param name="Counts">The count of each bucket of <see cref="DurationHistogram.BoundsSeconds"/>, then of durations above the last
/// bound.</param>
internal sealed record DurationCounts(ImmutableArray<long> Counts, double SumSeconds)
{
    public long Count => Counts.Sum();
}
