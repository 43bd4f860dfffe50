namespace Lutra.Node.Watches;

/// <summary>
/// A batch that any number of watches hold. It is encoded once and charged once: when the watch that pays releases it, the charge moves to
/// one that still holds it, and so ends with the slowest. Thread-safe.
/// </summary>
/// <param name="watches">The number of watches to which it is offered.</param>
internal sealed class SharedBatch(EncodedEvents events, long sizeBytes, int watches = 0)
{
    /// <summary>Events are in memory as objects and encoded.</summary>
    public const int Copies = 2;

    private const int EventOverheadBytes = 128;
    private const int HolderBytes = 32;

    private readonly Lock gate = new();
    private readonly IWatchMemory?[] holders = new IWatchMemory?[watches];
    private EncodedEvents? events = events;
    private int slots;
    private int payer = -1;

    public WatchBatch Batch => Events.Batch;

    public long SizeBytes => sizeBytes;

    private EncodedEvents Events => events ?? throw new InvalidOperationException("The batch was discarded.");

    private long ChargeBytes => (Copies * sizeBytes) + (holders.Length * HolderBytes);

    /// <summary>A batch that is in no queue, and that no account pays for.</summary>
    public static SharedBatch Uncharged(WatchBatch batch) => new(new EncodedEvents(batch), sizeBytes: 0);

    public static int SizeOf(WatchEvent change) => SizeOf(change.Current) + (change.Previous is { } previous ? SizeOf(previous) : 0);

    /// <summary>False if nobody pays for the batch yet, and this account cannot.</summary>
    /// <param name="memory">Null for a watch without an account.</param>
    /// <param name="slot">For <see cref="Release"/>.</param>
    public bool TryHold(IWatchMemory? memory, out int slot)
    {
        slot = -1;
        if (memory is null)
            return true;
        lock (gate)
        {
            slot = slots;
            if (payer < 0)
            {
                if (!memory.TryChargeSpare(ChargeBytes))
                    return false;
                payer = slot;
            }

            holders[slots++] = memory;
            return true;
        }
    }

    public void Release(int slot)
    {
        if (slot < 0)
            return;
        lock (gate)
        {
            var memory = holders[slot];
            holders[slot] = null;
            if (slot != payer)
                return;
            memory!.Release(ChargeBytes);
            // The last one was woken last, so the charge seldom moves again.
            payer = Array.FindLastIndex(holders, slots - 1, static holder => holder is not null);
            // Free slots are reused, so that none is searched twice.
            slots = payer + 1;
            if (payer >= 0)
                holders[payer]!.Charge(ChargeBytes);
        }
    }

    /// <summary>Lets go of the events of a batch that only one watch had, even if waiting callers still refer to it.</summary>
    public void Discard() => events = null;

    /// <inheritdoc cref="EncodedEvents.As"/>
    public ReadOnlyMemory<byte> Encoded(Func<WatchBatch, ReadOnlyMemory<byte>> encoder) => Events.As(encoder);

    private static int SizeOf(KeyValue version) => EventOverheadBytes + version.Key.Length + version.Value.Length;
}
