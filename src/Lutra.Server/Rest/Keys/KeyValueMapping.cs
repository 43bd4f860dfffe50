using Lutra.Protocol.Keys;

namespace Lutra.Server.Rest.Keys;

internal static class KeyValueMapping
{
    public static KeyValueBody ToBody(this KeyValue entry) =>
        new(entry.Key, entry.Value, entry.ModRevision.Value, entry.CreateRevision.Value, entry.Version, entry.Lease);
}
