namespace Lutra.Abstractions.Keys;

/// <summary>Compares keys by their bytes, for dictionaries and sets.</summary>
internal sealed class KeyComparer
    : IEqualityComparer<ReadOnlyMemory<byte>>, IAlternateEqualityComparer<ReadOnlySpan<byte>, ReadOnlyMemory<byte>>
{
    public static readonly KeyComparer Instance = new();

    public bool Equals(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) => left.Span.SequenceEqual(right.Span);

    public int GetHashCode(ReadOnlyMemory<byte> bytes) => GetHashCode(bytes.Span);

    public bool Equals(ReadOnlySpan<byte> left, ReadOnlyMemory<byte> right) => left.SequenceEqual(right.Span);

    // Randomized per process, so no result may depend on the order of hashes.
    public int GetHashCode(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    public ReadOnlyMemory<byte> Create(ReadOnlySpan<byte> bytes) => bytes.ToArray();
}
