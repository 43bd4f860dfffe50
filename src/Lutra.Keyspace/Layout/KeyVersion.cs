using Lutra.Storage.Bytes;

namespace Lutra.Keyspace;

/// <summary>
/// One version of a client's key, encoded as the value of its table entry. A put: u8 1, varints sub-revision, create revision, version and
/// lease, then the value. A tombstone: u8 2, varint sub-revision. The revision is the version of the entry.
/// </summary>
/// <param name="Sub">The position among the changes of its revision, from 0.</param>
internal readonly record struct KeyVersion(
    long ModRevision, bool IsTombstone, uint Sub, long CreateRevision, long Version, long Lease, ReadOnlyMemory<byte> Value)
{
    public const int TombstoneBytesMax = 6;

    private const byte Put = 1, Tombstone = 2;

    /// <summary>The metadata; only if this is no tombstone.</summary>
    public LiveKey Live => new(ModRevision, CreateRevision, Version, Lease);

    public static void WritePut(ByteWriter target, uint sub, long createRevision, long version, long lease, ReadOnlySpan<byte> value)
    {
        target.Byte(Put);
        target.Varint((ulong)sub);
        target.Varint(createRevision);
        target.Varint(version);
        target.Varint(lease);
        target.Raw(value);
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
            Put => new KeyVersion(
                (long)revision, false, sub, source.VarintSigned(), source.VarintSigned(), source.VarintSigned(), source.Rest()),
            Tombstone => new KeyVersion((long)revision, true, sub, 0, 0, 0, default),
            _ => throw new FormatException($"A key version has the unknown record type {kind}."),
        };
    }

    public static bool IsTombstoneRecord(ReadOnlySpan<byte> bytes) => bytes is [Tombstone, ..];

    /// <summary>Copies key and value, so the result outlives the view.</summary>
    public KeyValue ToKeyValue(ReadOnlySpan<byte> key, bool withValue) => new(
        key.ToArray(),
        withValue ? Value.ToArray() : ReadOnlyMemory<byte>.Empty,
        new Revision(CreateRevision),
        new Revision(ModRevision),
        Version,
        Lease);

    /// <summary>The same without a copy; valid as long as the view.</summary>
    public FoundKey ToFoundKey(ReadOnlySpan<byte> key, bool withValue) => new()
    {
        Key = key,
        Value = withValue ? Value.Span : [],
        CreateRevision = CreateRevision,
        ModRevision = ModRevision,
        Version = Version,
        Lease = Lease,
    };
}
