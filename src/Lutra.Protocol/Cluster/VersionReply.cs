namespace Lutra.Protocol.Cluster;

/// <summary>etcd's version reply, with Lutra's own version added.</summary>
/// <param name="Etcdserver">The etcd release whose API is implemented.</param>
/// <param name="Etcdcluster">The same; "not_decided" while there is no cluster.</param>
internal sealed record VersionReply(string Etcdserver, string Etcdcluster, string Storage, string Lutra);

/// <param name="Health">"true" or "false", a string as in etcd.</param>
/// <param name="Reason">The fault; empty if healthy.</param>
internal sealed record HealthReply(string Health, string Reason);
