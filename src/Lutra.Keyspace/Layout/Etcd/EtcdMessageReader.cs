using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout.Etcd;

/// <summary>
/// Reads a protobuf message of etcd's files field by field and skips unknown fields. Byte strings are slices. Invalid bytes are a <see
/// cref="FormatException"/>.
/// </summary>
internal ref struct EtcdMessageReader(ReadOnlyMemory<byte> message)
{
    private const int FieldMax = (1 << 29) - 1;

    private ByteReader source = new(message);
    private int type;

    /// <summary>The number of the next field; 0 at the end.</summary>
    public int Next()
    {
        if (source.Remaining == 0)
            return 0;
        var tag = source.Varint();
        type = (int)(tag & 7);
        return tag >> 3 is >= 1 and <= FieldMax and var field ? (int)field : throw new FormatException("a protobuf message has an invalid field number");
    }

    public long Number() => type == EtcdMessage.VarintType ? source.VarintSigned() : throw WrongType();

    public ReadOnlyMemory<byte> Bytes() => type == EtcdMessage.BytesType ? source.Bytes() : throw WrongType();

    public void Skip()
    {
        switch (type)
        {
            case EtcdMessage.VarintType:
                source.Varint();
                break;
            case EtcdMessage.Fixed64Type:
                source.Raw(sizeof(ulong));
                break;
            case EtcdMessage.BytesType:
                source.Bytes();
                break;
            case EtcdMessage.Fixed32Type:
                source.Raw(sizeof(uint));
                break;
            default:
                throw WrongType();
        }
    }

    private static FormatException WrongType() => new("a protobuf field has the wrong wire type");
}
