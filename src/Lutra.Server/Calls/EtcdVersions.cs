namespace Lutra.Server.Calls;

/// <summary>
/// The etcd release whose API and semantics are implemented. etcd's clients choose features by these numbers and expect plain x.y.z.
/// </summary>
internal static class EtcdVersions
{
    public const string Server = "3.6.14";
    public const string Cluster = "3.6.0";
    public const string Storage = "3.6.0";
}
