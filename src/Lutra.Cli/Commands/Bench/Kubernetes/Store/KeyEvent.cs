using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>etcd's <c>Event</c> as slices of a message.</summary>
internal readonly record struct KeyEvent(bool IsDeletion, StoredKey Current, StoredKey? Previous)
{
    public static KeyEvent Parse(ReadOnlyMemory<byte> message)
    {
        var (isDeletion, current, previous) = (false, default(StoredKey), default(StoredKey?));
        var reader = new ProtoReader(message);
        while (reader.Next(out var type) is > 0 and var field)
        {
            if (field == Event.TypeFieldNumber)
                isDeletion = reader.Choice(type) == (int)Event.Types.EventType.Delete;
            else if (field == Event.KvFieldNumber)
                current = StoredKey.Parse(reader.Bytes(type));
            else if (field == Event.PrevKvFieldNumber)
                previous = StoredKey.Parse(reader.Bytes(type));
            else
                reader.Skip(type);
        }

        return new KeyEvent(isDeletion, current, previous);
    }
}
