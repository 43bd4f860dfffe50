namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Tells when no reader can still use memory that was removed from the block cache. Each reader belongs to the epoch in which it began, and
/// the epoch advances only when all readers of the previous one have ended. So what was removed in epoch n is unused in epoch n + 2.
/// Readers take no lock.
/// </summary>
internal sealed class ReadEpochs
{
    // Readers of the current, the previous and the next epoch.
    private readonly long[] readers = new long[3];
    private long current = 2;

    public long Current => Volatile.Read(ref current);

    /// <summary>Begins a read; pass the result to <see cref="Exit"/>.</summary>
    public long Enter()
    {
        while (true)
        {
            var epoch = Current;
            Interlocked.Increment(ref readers[epoch % 3]);
            // If the epoch advanced meanwhile, the increment may have come too late to hold it.
            if (Current == epoch)
                return epoch;
            Interlocked.Decrement(ref readers[epoch % 3]);
        }
    }

    public void Exit(long epoch) => Interlocked.Decrement(ref readers[epoch % 3]);

    /// <summary>Advances the epoch if no reader of the previous one is left. One thread at a time.</summary>
    public bool TryAdvance()
    {
        if (Interlocked.Read(ref readers[(current - 1) % 3]) != 0)
            return false;
        Interlocked.Increment(ref current);
        return true;
    }
}
