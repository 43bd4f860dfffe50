namespace Lutra.Standby;

/// <summary>The pause before an attempt that costs the source something. It doubles until one succeeds. Thread-safe.</summary>
internal sealed class SourceBackoff(TimeSpan first, TimeSpan max)
{
    private long ticks;

    public TimeSpan Delay => TimeSpan.FromTicks(Volatile.Read(ref ticks));

    public void Grow() => Volatile.Write(ref ticks, Math.Min(Math.Max(first.Ticks, 2 * Delay.Ticks), max.Ticks));

    public void Reset() => Volatile.Write(ref ticks, 0);

    /// <summary>Waits, and counts the attempt as failed until <see cref="Reset"/>, so that it does not matter how it ends.</summary>
    public async Task BeginAsync(CancellationToken stop)
    {
        await Task.Delay(Delay, stop);
        Grow();
    }
}
