using Lutra.Raft;

namespace Lutra.Node.Replica.Context;

/// <summary>Identifies a replica.</summary>
/// <param name="Origin">A random number of this process: part of its proposal ids, and the start of its request numbers.</param>
/// <param name="Initial">The configuration with which the cluster was created.</param>
/// <param name="ClusterStartMillis">When the cluster began to run; meaningful only if it was restored or recovered.</param>
internal sealed record ReplicaIdentity(ClusterId Cluster, NodeId Node, ulong Origin, Configuration Initial, long ClusterStartMillis);
