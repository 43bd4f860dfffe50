using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Format;

/// <summary>What a table has for a key.</summary>
/// <param name="IsReference">The value is a <see cref="BlobReference"/>.</param>
internal readonly record struct StoredEntry(ulong Version, ReadOnlyMemory<byte> Value = default, bool IsReference = false)
{
    /// <summary>The value, which is read from its blob table if necessary.</summary>
    public ReadOnlyMemory<byte> Resolve(ReadOnlySpan<byte> key, BlobTables blobs, ValuePart part) =>
        part == ValuePart.None ? default
        : !IsReference ? Value
        : part == ValuePart.Head && Value.Length == BlobReference.SizeBytes ? Value[^BlobReference.HeadBytes..]
        : blobs.Read(key, Version, Value.Span, keeps: true).Value(0);
}
