namespace Lutra.Node.Replica.Latency;

/// <summary>A noisy observation that counts once it has lasted for some time, and until it has been absent for half of that.</summary>
internal sealed class LastingCondition(int lastsMillis)
{
    // The observer may have been paused, and knows nothing about that time.
    private const int StepMillisMax = 1000;

    private long observedMillis;
    private long heldMillis;

    public bool Holds { get; private set; }

    public void Observe(bool isPresent, long nowMillis)
    {
        var step = Math.Min(nowMillis - observedMillis, StepMillisMax);
        observedMillis = nowMillis;
        heldMillis = Math.Clamp(heldMillis + (isPresent ? step : -2 * step), 0, lastsMillis);
        Holds = heldMillis == lastsMillis || (Holds && heldMillis > 0);
    }
}
