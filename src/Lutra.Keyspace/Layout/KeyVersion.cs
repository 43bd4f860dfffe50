using System.Runtime.CompilerServices;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// One version of a client's key, encoded as the value of its table entry. A put: u8 1, varints sub-revision, create revision, version and
/// lease, then the value; u8 3 if the value is compressed. A tombstone: u8 2, varint sub-revision. The revision is the version of the entry.
/// </summary>
/// <param name="Sub">The position among the changes of its revision, from 0.</param>
internal readonly record struct KeyVersion(
    long ModRevision, bool IsTombstone, uint Sub, long CreateRevision, long Version, long Lease, ReadOnlyMemory<byte> StoredValue,
    bool IsCompressed = false)
{
    public const int TombstoneBytesMax = 6;

    private const byte Put = 1, Tombstone = 2, CompressedPut = 3;

    /// <summary>The metadata; only if this is no tombstone.</summary>
    public LiveKey Live => new(ModRevision, CreateRevision, Version, Lease);

    public EncodedValue Value => IsCompressed ? EncodedValue.Compressed(StoredValue) : EncodedValue.Plain(StoredValue);

    /// <summary>The length of the client's value.</summary>
    public int ValueBytes => IsCompressed ? Value.Length : StoredValue.Length;

    public static void WritePut(ByteWriter target, uint sub, long createRevision, long version, long lease, in EncodedValue value)
    {
        WritePutHeader(target, sub, createRevision, version, lease, value.IsCompressed);
        target.Raw(value.Bytes.Span);
    }

    /// <summary>Writes all that comes before the value.</summary>
    public static void WritePutHeader(ByteWriter target, uint sub, long createRevision, long version, long lease, bool isCompressed)
    {
        target.Byte(isCompressed ? CompressedPut : Put);
        target.Varint((ulong)sub);
        target.Varint(createRevision);
        target.Varint(version);
        target.Varint(lease);
    }

    public static void WriteTombstone(ByteWriter target, uint sub)
    {
        target.Byte(Tombstone);
        target.Varint((ulong)sub);
    }

    public static KeyVersion Read(ulong revision, ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        var kind = source.Byte();
        var sub = source.VarintUInt32();
        return kind switch
        {
            Put or CompressedPut => new KeyVersion(
                (long)revision, false, sub, source.VarintSigned(), source.VarintSigned(), source.VarintSigned(), source.Rest(), kind == CompressedPut),
            Tombstone => new KeyVersion((long)revision, true, sub, 0, 0, 0, default),
            _ => throw new FormatException($"A key version has the unknown record type {kind}."),
        };
    }

    /// <summary>Without <see cref="ValuePart.All"/> the result has no value. The metadata has at most 36 bytes, like a head.</summary>
    public static KeyVersion Read(ulong revision, ReadOnlyMemory<byte> bytes, ValuePart part) =>
        part == ValuePart.All ? Read(revision, bytes) : Read(revision, bytes) with { StoredValue = default, IsCompressed = false };

    public static bool IsTombstoneRecord(ReadOnlySpan<byte> bytes) => bytes is [Tombstone, ..];

    /// <summary>Copies key and value, so the result outlives the view.</summary>
    public KeyValue ToKeyValue(ReadOnlySpan<byte> key, bool withValue) => new(
        key.ToArray(),
        withValue ? Value.ToArray() : ReadOnlyMemory<byte>.Empty,
        new Revision(CreateRevision),
        new Revision(ModRevision),
        Version,
        Lease);

    /// <summary>Passes key and value to a sink without allocating. False if the sink refuses them.</summary>
    public bool TryAddTo(IKeySink sink, ReadOnlySpan<byte> key, bool withValue) =>
        withValue && IsCompressed ? TryAddDecompressed(sink, key) : sink.TryAdd(ToFoundKey(key, withValue ? StoredValue.Span : []));

    [SkipLocalsInit]
    private bool TryAddDecompressed(IKeySink sink, ReadOnlySpan<byte> key)
    {
        var value = Value;
        using var buffer = new ValueBuffer(stackalloc byte[ValueBuffer.StackBytesOf(value.Length)], value.Length);
        if (sink.ReadsValues)
            value.Decompress(buffer.Span);
        return sink.TryAdd(ToFoundKey(key, buffer.Span));
    }

    private FoundKey ToFoundKey(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => new()
    {
        Key = key,
        Value = value,
        CreateRevision = CreateRevision,
        ModRevision = ModRevision,
        Version = Version,
        Lease = Lease,
    };
}
