namespace Lutra.Storage.Tables.Ahead;

/// <summary>
/// Tells whether misses of the block cache wait for a disk, or are served by the page cache. Thread-safe; a race only loses a sample.
/// </summary>
/// <param name="slow">See <see cref="TableOptions.SlowRead"/>.</param>
internal sealed class ReadLatency(TimeProvider time, TimeSpan slow)
{
    private const int AveragedReads = 32;

    // A sample counts at most as this many slow reads, so that one preempted thread does not look like a slow disk.
    private const int SampleFactorMax = 20;

    // Copying from the page cache, at 1 GB/s.
    private const int BytesPerTick = 100;

    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromSeconds(5);

    private long averageTicks;
    private long lastRead;

    public bool IsSlow => slow == TimeSpan.Zero
        || (Volatile.Read(ref averageTicks) >= slow.Ticks && time.GetElapsedTime(Volatile.Read(ref lastRead)) < ForgottenAfter);

    public long Start() => time.GetTimestamp();

    public void Stop(long startTimestamp, int sizeBytes)
    {
        var now = time.GetTimestamp();
        var waitedTicks = time.GetElapsedTime(startTimestamp, now).Ticks - (sizeBytes / BytesPerTick);
        var (sample, average) = (Math.Clamp(waitedTicks, 0, SampleFactorMax * slow.Ticks), Volatile.Read(ref averageTicks));
        Volatile.Write(ref averageTicks, average + ((sample - average) / AveragedReads));
        Volatile.Write(ref lastRead, now);
    }
}
