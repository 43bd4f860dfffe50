using Google.Protobuf;

namespace Lutra.Bench.Neighbours;

/// <summary>Keys with values of one size. Neighbours read under <see cref="Stored"/> and write under <see cref="Scratch"/>.</summary>
/// <param name="Batches">Also the number of distinct requests of a neighbour, which bounds the size of the store.</param>
internal sealed record DataSet(int ValueBytes, int Batches, int KeysPerBatch)
{
    public static IReadOnlyList<DataSet> All { get; } = [new(100, 1000, 100), new(10_000, 100, 10), new(100_000, 32, 4), new(1_000_000, 16, 1)];

    /// <summary>Text, so that REST can send it as it is.</summary>
    public ByteString Value { get; } = ByteString.CopyFrom(new Random(ValueBytes).GetItems("abcdefghijklmnopqrstuvwxyz0123456789"u8, ValueBytes));

    public string Stored => $"stored/{ValueBytes}/";

    public string Scratch => $"scratch/{ValueBytes}/";

    /// <summary>The lease of all stored keys.</summary>
    public long Lease => ValueBytes;
}
