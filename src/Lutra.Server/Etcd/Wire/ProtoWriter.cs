using System.Buffers;

namespace Lutra.Server.Etcd.Wire;

/// <summary>
/// Writes protobuf directly into a buffer. Default values are omitted, as in proto3. Nested messages need their size first: see
/// <see cref="ProtoSize"/>.
/// </summary>
internal ref struct ProtoWriter(IBufferWriter<byte> target)
{
    private const int FieldBytesMax = 1 + ProtoSize.VarintBytesMax;

    private readonly IBufferWriter<byte> target = target;
    private Span<byte> span;
    private int at;

    /// <param name="field">From 1 to 15, as in all methods.</param>
    public void Number(int field, long value) => Number(field, (ulong)value);

    public void Number(int field, ulong value)
    {
        if (value == 0)
            return;
        Reserve(FieldBytesMax);
        span[at++] = (byte)(field << 3 | (int)ProtoType.Varint);
        Varint(value);
    }

    public void Flag(int field, bool value) => Number(field, value ? 1UL : 0UL);

    public void Bytes(int field, ReadOnlySpan<byte> value)
    {
        if (!value.IsEmpty)
            Element(field, value);
    }

    /// <summary>Writes one element of a repeated field, even an empty one.</summary>
    public void Element(int field, ReadOnlySpan<byte> value)
    {
        Message(field, value.Length);
        Raw(value);
    }

    /// <summary>Writes encoded protobuf.</summary>
    public void Raw(ReadOnlySpan<byte> value)
    {
        if (value.Length <= span.Length - at)
        {
            value.CopyTo(span[at..]);
            at += value.Length;
            return;
        }

        End();
        target.Write(value);
    }

    /// <summary>Starts a nested message of <paramref name="sizeBytes"/> bytes.</summary>
    public void Message(int field, int sizeBytes)
    {
        Reserve(FieldBytesMax);
        span[at++] = (byte)(field << 3 | (int)ProtoType.Bytes);
        Varint((ulong)sizeBytes);
    }

    /// <summary>Commits the written bytes. Must be called last.</summary>
    public void End()
    {
        if (at > 0)
            target.Advance(at);
        span = default;
        at = 0;
    }

    private void Varint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
            span[at++] = (byte)(value | 0x80);
        span[at++] = (byte)value;
    }

    private void Reserve(int count)
    {
        if (span.Length - at >= count)
            return;
        if (at > 0)
            End();
        span = target.GetSpan(count);
    }
}
