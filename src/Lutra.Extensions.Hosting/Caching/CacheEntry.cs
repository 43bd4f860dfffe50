using System.Buffers.Binary;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// u8 kind (1: sliding), i64 deadline in Unix milliseconds (0: none, little-endian), the cached bytes. A short sliding window is stored in
/// the top 16 bits of the deadline, so that release 0.2.0 sees a date far in the future and relies on the lease.
/// </summary>
internal readonly record struct CacheEntry(bool IsSliding, long DeadlineMillis, ReadOnlyMemory<byte> Value)
{
    private const int HeaderSizeBytes = 9;

    // Enough for DateTimeOffset.MaxValue.
    private const int DeadlineBits = 48;

    /// <summary>A sliding expiration that is too short for a lease to measure, by which reads extend the deadline. 0: the deadline is absolute.</summary>
    public long WindowMillis { get; init; }

    public bool IsExpiredAt(long nowMillis) => DeadlineMillis != 0 && DeadlineMillis <= nowMillis;

    public byte[] ToBytes()
    {
        var bytes = new byte[HeaderSizeBytes + Value.Length];
        bytes[0] = IsSliding ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), (WindowMillis << DeadlineBits) | DeadlineMillis);
        Value.Span.CopyTo(bytes.AsSpan(HeaderSizeBytes));
        return bytes;
    }

    /// <summary>Null if the bytes are not from a cache.</summary>
    public static CacheEntry? Read(ReadOnlyMemory<byte> bytes) =>
        bytes.Length >= HeaderSizeBytes && bytes.Span[0] <= 1 && BinaryPrimitives.ReadInt64LittleEndian(bytes.Span[1..]) is >= 0 and var expiry
            ? new CacheEntry(bytes.Span[0] == 1, expiry & ((1L << DeadlineBits) - 1), bytes[HeaderSizeBytes..]) { WindowMillis = expiry >> DeadlineBits }
            : null;
}
