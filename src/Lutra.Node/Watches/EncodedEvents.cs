namespace Lutra.Node.Watches;

/// <summary>A batch of events, and each encoding of it that a watch has needed. Thread-safe.</summary>
internal sealed class EncodedEvents(WatchBatch batch)
{
    private readonly Lock gate = new();
    private (Delegate Encoder, ReadOnlyMemory<byte> Bytes)[] encodings = [];

    public WatchBatch Batch => batch;

    /// <summary>The result of <paramref name="encoder"/>, which must depend on the batch alone.</summary>
    public ReadOnlyMemory<byte> As(Func<WatchBatch, ReadOnlyMemory<byte>> encoder)
    {
        lock (gate)
        {
            foreach (var known in encodings)
            {
                if (known.Encoder.Equals(encoder))
                    return known.Bytes;
            }

            encodings = [.. encodings, (encoder, encoder(batch))];
            return encodings[^1].Bytes;
        }
    }
}
