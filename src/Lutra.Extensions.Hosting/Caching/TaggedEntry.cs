using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// u8 kind (2: a value, 3: a claim), i64 deadline in Unix milliseconds, u8 number of tags, each a u16 length and UTF-8, the cached bytes.
/// Little-endian.
/// </summary>
/// <param name="IsClaim">Somebody is computing the value, and expects to be done by the deadline.</param>
internal sealed record TaggedEntry(bool IsClaim, long DeadlineMillis, ImmutableArray<string> Tags, ReadOnlyMemory<byte> Value)
{
    /// <summary>A write has up to two conditions for each tag, and a transaction may have 128.</summary>
    public const int TagsMax = 60;

    private const byte ValueKind = 2;
    private const byte ClaimKind = 3;
    private const int HeaderBytes = 10;

    public ReadOnlyMemory<byte> ToBytes()
    {
        var bytes = new ArrayBufferWriter<byte>(HeaderBytes + Value.Length);
        var header = bytes.GetSpan(HeaderBytes);
        (header[0], header[HeaderBytes - 1]) = (IsClaim ? ClaimKind : ValueKind, checked((byte)Tags.Length));
        BinaryPrimitives.WriteInt64LittleEndian(header[1..], DeadlineMillis);
        bytes.Advance(HeaderBytes);
        foreach (var tag in Tags.Select(Encoding.UTF8.GetBytes))
        {
            BinaryPrimitives.WriteUInt16LittleEndian(bytes.GetSpan(sizeof(ushort)), checked((ushort)tag.Length));
            bytes.Advance(sizeof(ushort));
            bytes.Write(tag);
        }

        bytes.Write(Value.Span);
        return bytes.WrittenMemory;
    }

    /// <summary>Null if the bytes are not such an entry.</summary>
    public static TaggedEntry? Read(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeaderBytes || bytes.Span[0] is not (ValueKind or ClaimKind))
            return null;
        var tags = ImmutableArray.CreateBuilder<string>(bytes.Span[HeaderBytes - 1]);
        var rest = bytes[HeaderBytes..];
        while (tags.Count < tags.Capacity)
        {
            if (!BinaryPrimitives.TryReadUInt16LittleEndian(rest.Span, out var length) || rest.Length < sizeof(ushort) + length)
                return null;
            tags.Add(Encoding.UTF8.GetString(rest.Span.Slice(sizeof(ushort), length)));
            rest = rest[(sizeof(ushort) + length)..];
        }

        return new TaggedEntry(
            bytes.Span[0] == ClaimKind, BinaryPrimitives.ReadInt64LittleEndian(bytes.Span[1..]), tags.MoveToImmutable(), rest);
    }
}
