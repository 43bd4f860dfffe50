namespace Lutra.Keyspace.Model;

/// <summary>The metadata of an existing key; all 0 if the key does not exist.</summary>
internal readonly record struct LiveKey(long ModRevision, long CreateRevision, long Version, long Lease)
{
    public bool Exists => Version > 0;
}
