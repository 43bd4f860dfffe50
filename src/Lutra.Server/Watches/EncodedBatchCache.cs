namespace Lutra.Server.Watches;

/// <summary>
/// Keeps the last few event batches in their encoded form. Thousands of watches may send the same batch at the same moment, and it is
/// encoded only once. Thread-safe; two threads may encode the same batch, which does no harm.
/// </summary>
/// <param name="rememberedBytesMax">Longer batches are not kept.</param>
internal sealed class EncodedBatchCache(int rememberedBytesMax)
{
    private const int Remembered = 16;

    private readonly Entry?[] entries = new Entry?[Remembered];

    public static long SizeOf(WatchBatch batch) =>
        batch.Events.Sum(static change => (long)change.Current.Key.Length + change.Current.Value.Length + (change.Previous?.Value.Length ?? 0));

    public bool TryFind(WatchBatch batch, out ReadOnlyMemory<byte> bytes)
    {
        var entry = Volatile.Read(ref entries[PlaceOf(batch)]);
        var isKnown = entry is not null && ReferenceEquals(entry.Batch, batch);
        bytes = isKnown ? entry!.Bytes : default;
        return isKnown;
    }

    public void Add(WatchBatch batch, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length <= rememberedBytesMax)
            Volatile.Write(ref entries[PlaceOf(batch)], new Entry(batch, bytes));
    }

    private static int PlaceOf(WatchBatch batch) => (int)((ulong)batch.Revision.Value % Remembered);

    private sealed record Entry(WatchBatch Batch, ReadOnlyMemory<byte> Bytes);
}
