using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Kv;

/// <summary>Reads <c>PutRequest</c>.</summary>
internal static class PutProto
{
    public static PutOperation Read(ReadOnlyMemory<byte> message)
    {
        ReadOnlyMemory<byte> key = default, value = default;
        long lease = 0;
        bool previous = false, ignoreValue = false, ignoreLease = false;
        var source = new ProtoReader(message);
        while (source.Next(out var type) is > 0 and var field)
        {
            switch (field)
            {
                case 1: key = source.Bytes(type); break;
                case 2: value = source.Bytes(type); break;
                case 3: lease = source.Number(type); break;
                case 4: previous = source.Flag(type); break;
                case 5: ignoreValue = source.Flag(type); break;
                case 6: ignoreLease = source.Flag(type); break;
                default: source.Skip(type); break;
            }
        }

        return new PutOperation(key, value, lease, previous, ignoreValue, ignoreLease);
    }
}
