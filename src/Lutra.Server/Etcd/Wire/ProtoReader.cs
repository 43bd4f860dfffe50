using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd.Wire;

/// <summary>
/// Reads protobuf fields without copying or allocating: bytes are returned as slices of the message. Every length is checked. It supports
/// what the hot messages use: varints, bytes and nested messages; it skips fixed-size numbers and unknown fields.
/// </summary>
internal ref struct ProtoReader(ReadOnlyMemory<byte> message)
{
    private readonly ReadOnlyMemory<byte> message = message;
    private int at;

    /// <summary>Reads the number in field 1 of a message, and skips all other fields.</summary>
    public static long FirstNumberOf(ReadOnlyMemory<byte> request)
    {
        long number = 0;
        var source = new ProtoReader(request);
        while (source.Next(out var type) is > 0 and var field)
        {
            if (field == 1)
                number = source.Number(type);
            else
                source.Skip(type);
        }

        return number;
    }

    /// <summary>
    /// Returns the number of the next field, or 0 at the end. Like all methods it throws <see cref="GrpcException"/> for malformed input.
    /// </summary>
    public int Next(out ProtoType type)
    {
        type = ProtoType.Varint;
        if (at == message.Length)
            return 0;
        var tag = ReadVarint();
        var field = tag >> 3;
        type = (ProtoType)(tag & 7);
        if (field is 0 or > int.MaxValue >> 3)
            throw Malformed.Request("illegal tag");
        return (int)field;
    }

    public long Number(ProtoType type) => type == ProtoType.Varint ? (long)ReadVarint() : throw WrongType();

    public bool Flag(ProtoType type) => Number(type) != 0;

    /// <summary>Reads an enum. As in every protobuf implementation, larger numbers are truncated to 32 bits.</summary>
    public int Choice(ProtoType type) => (int)Number(type);

    public ReadOnlyMemory<byte> Bytes(ProtoType type)
    {
        if (type != ProtoType.Bytes)
            throw WrongType();
        var length = ReadVarint();
        if (length > (ulong)(message.Length - at))
            throw Malformed.Request("unexpected EOF");
        var bytes = message.Slice(at, (int)length);
        at += (int)length;
        return bytes;
    }

    public void Skip(ProtoType type)
    {
        switch (type)
        {
            case ProtoType.Varint:
                ReadVarint();
                break;
            case ProtoType.Fixed64:
                Pass(sizeof(ulong));
                break;
            case ProtoType.Bytes:
                Bytes(type);
                break;
            case ProtoType.Fixed32:
                Pass(sizeof(uint));
                break;
            default:
                throw WrongType();
        }
    }

    private void Pass(int count)
    {
        if (message.Length - at < count)
            throw Malformed.Request("unexpected EOF");
        at += count;
    }

    private ulong ReadVarint()
    {
        var bytes = message.Span;
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            if (at == bytes.Length)
                throw Malformed.Request("unexpected EOF");
            var one = bytes[at++];
            value |= (ulong)(one & 0x7f) << shift;
            if (one < 0x80)
                return value;
        }

        throw Malformed.Request("integer overflow");
    }

    private static GrpcException WrongType() => Malformed.Request("wrong wire type");
}

/// <summary>protobuf's wire types.</summary>
internal enum ProtoType
{
    Varint = 0,
    Fixed64 = 1,
    Bytes = 2,
    Fixed32 = 5,
}
