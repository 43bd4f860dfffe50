using System.Text;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// A request with an idempotency key: varint number, varint the log's time, 16 bytes hash of the request, then its outcome. Whether it has
/// expired follows from the state; merges drop expired records.
/// </summary>
/// <param name="Number">Idempotency keys are numbered from 1.</param>
internal readonly record struct IdempotencyRecord(ulong Number, long TimeMillis, UInt128 RequestHash, ReadOnlyMemory<byte> Outcome)
{
    // Two numbers and the hash.
    private const int HeadBytesMax = (2 * ByteReader.VarintBytesMax) + 16;

    /// <param name="state">May be older than this record: a merge can take a table of a spilled batch without the last, which has the state.</param>
    public bool IsForgotten(in StateRecord state) =>
        state.IdempotencyNumber >= Number + KeyspaceLimits.IdempotencyKeysMax
        || state.TimeMillis - TimeMillis >= KeyspaceLimits.IdempotencyMillis;

    /// <summary>The table key. The byte that precedes the user does not occur in UTF-8.</summary>
    public static byte[] KeyOf(string idempotencyKey, string? user) => user is null
        ? [TableKeys.Idempotency, .. Encoding.UTF8.GetBytes(idempotencyKey)]
        : [TableKeys.Idempotency, .. Encoding.UTF8.GetBytes(idempotencyKey), 0xFF, .. Encoding.UTF8.GetBytes(user)];

    public static void Write(ByteWriter target, ulong number, long timeMillis, UInt128 requestHash, ReadOnlySpan<byte> outcome)
    {
        target.Varint(number);
        target.Varint(timeMillis);
        target.UInt64((ulong)requestHash);
        target.UInt64((ulong)(requestHash >> 64));
        target.Raw(outcome);
    }

    /// <summary>Reads enough to tell whether the record has expired.</summary>
    public static IdempotencyRecord ReadHead(ReadOnlySpan<byte> bytes) => Read(bytes[..Math.Min(bytes.Length, HeadBytesMax)].ToArray());

    public static IdempotencyRecord Read(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        var number = source.Varint();
        var timeMillis = source.VarintSigned();
        var low = source.UInt64();
        return new IdempotencyRecord(number, timeMillis, new UInt128(source.UInt64(), low), source.Rest());
    }
}
