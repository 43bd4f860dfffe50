using Lutra.Server.Etcd.Wire;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>
/// etcd's <c>KeyValue</c> as slices of a message. Copies of all values in watches and lists would keep the garbage collector busy.
/// </summary>
internal readonly record struct StoredKey(ReadOnlyMemory<byte> Key, long CreateRevision, long ModRevision, long Version, ReadOnlyMemory<byte> Value)
{
    public string Name => Output.ResultWriter.Text(Key.Span);

    public static StoredKey Parse(ReadOnlyMemory<byte> message)
    {
        ReadOnlyMemory<byte> key = default, value = default;
        long created = 0, modified = 0, version = 0;
        var reader = new ProtoReader(message);
        while (reader.Next(out var type) is > 0 and var field)
        {
            switch (field)
            {
                case Protocol.Etcd.KeyValue.KeyFieldNumber:
                    key = reader.Bytes(type);
                    break;
                case Protocol.Etcd.KeyValue.CreateRevisionFieldNumber:
                    created = reader.Number(type);
                    break;
                case Protocol.Etcd.KeyValue.ModRevisionFieldNumber:
                    modified = reader.Number(type);
                    break;
                case Protocol.Etcd.KeyValue.VersionFieldNumber:
                    version = reader.Number(type);
                    break;
                case Protocol.Etcd.KeyValue.ValueFieldNumber:
                    value = reader.Bytes(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return new StoredKey(key, created, modified, version, value);
    }
}
