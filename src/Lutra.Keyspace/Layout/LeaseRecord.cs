using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout;

/// <summary>A lease: u8 1 (3 if bound), varints granted and remaining time in seconds. A lease that has ended: u8 2.</summary>
/// <param name="RemainingSeconds">A new leader counts down from this; 0 means all of <paramref name="TtlSeconds"/>.</param>
internal readonly record struct LeaseRecord(long TtlSeconds, long RemainingSeconds, bool IsBound = false)
{
    private const byte Granted = 1, Ended = 2, Bound = 3;

    public static ReadOnlySpan<byte> EndedRecord => [Ended];

    public static bool IsEnded(ReadOnlySpan<byte> bytes) => bytes is [Ended];

    public void Write(ByteWriter target)
    {
        target.Byte(IsBound ? Bound : Granted);
        target.Varint(TtlSeconds);
        target.Varint(RemainingSeconds);
    }

    /// <summary>Null if the lease has ended.</summary>
    public static LeaseRecord? Read(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        LeaseRecord? record = source.Byte() switch
        {
            Granted => new LeaseRecord(source.VarintSigned(), source.VarintSigned()),
            Bound => new LeaseRecord(source.VarintSigned(), source.VarintSigned(), IsBound: true),
            Ended => null,
            var kind => throw new FormatException($"A lease has the unknown record type {kind}."),
        };
        source.ExpectEnd();
        return record;
    }
}
