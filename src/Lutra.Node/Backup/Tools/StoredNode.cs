namespace Lutra.Node.Backup.Tools;

/// <summary>A node that a data folder contains.</summary>
/// <param name="Label">The node's id, which is the name of its folder.</param>
/// <param name="ClusterName">The value of <c>--cluster</c> at its first start; null if it cannot be read.</param>
/// <param name="HasCluster">It belongs to a cluster, so it may hold data.</param>
/// <param name="IsInUse">A process runs on it.</param>
internal sealed record StoredNode(string Label, string? ClusterName, bool HasCluster, bool IsInUse)
{
    /// <summary>Whether its data came from a snapshot.</summary>
    internal bool IsRestored { get; init; }

    /// <summary>It was restored or recovered and has not run since, so it has no log yet.</summary>
    internal bool AwaitsFirstStart { get; init; }

    /// <inheritdoc cref="Formation.Identity.NodeIdentity.AwaitsClusterName"/>
    internal bool AwaitsClusterName { get; init; }
}
