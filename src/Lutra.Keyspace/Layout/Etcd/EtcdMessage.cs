using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout.Etcd;

/// <summary>Writes protobuf fields 1 to 15 for etcd's files; omits default values.</summary>
internal static class EtcdMessage
{
    public const int VarintType = 0, Fixed64Type = 1, BytesType = 2, Fixed32Type = 5;

    public static void Number(ByteWriter target, int field, long value)
    {
        if (value == 0)
            return;
        target.Byte((byte)((field << 3) | VarintType));
        target.Varint(value);
    }

    public static void Bytes(ByteWriter target, int field, ReadOnlySpan<byte> value)
    {
        if (!value.IsEmpty)
            Element(target, field, value);
    }

    /// <summary>For repeated fields and messages, which are written even if empty.</summary>
    public static void Element(ByteWriter target, int field, ReadOnlySpan<byte> value)
    {
        target.Byte((byte)((field << 3) | BytesType));
        target.Bytes(value);
    }
}
