using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Kv;

/// <summary>Reads <c>DeleteRangeRequest</c>.</summary>
internal static class DeleteProto
{
    public static DeleteOperation Read(ReadOnlyMemory<byte> message)
    {
        ReadOnlyMemory<byte> key = default, end = default;
        var previous = false;
        var source = new ProtoReader(message);
        while (source.Next(out var type) is > 0 and var field)
        {
            switch (field)
            {
                case 1: key = source.Bytes(type); break;
                case 2: end = source.Bytes(type); break;
                case 3: previous = source.Flag(type); break;
                default: source.Skip(type); break;
            }
        }

        return new DeleteOperation(KeyRangeProto.Of(key, end), previous);
    }
}
