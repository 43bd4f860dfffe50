using Lutra.Protocol;

namespace Lutra.Cli.Client;

/// <summary>The one finding that no node can make, because only the client knows which endpoints it takes for one store.</summary>
internal static class SeparateClusters
{
    /// <param name="endpoints">The cluster is null for a node that has not responded, or has none yet.</param>
    public static IEnumerable<Finding> Among(IEnumerable<(string Address, string? Cluster)> endpoints)
    {
        var clusters = endpoints.Where(each => each.Cluster is not null).ToLookup(each => each.Cluster, each => each.Address);
        if (clusters.Count < 2)
            yield break;
        var list = string.Join("; ", clusters.Select(cluster => $"{string.Join(", ", cluster)} to {cluster.Key}"));
        yield return new Finding(
            "separate_clusters", null, FindingLevel.Problem, $"The endpoints belong to {clusters.Count} different clusters: {list}.",
            "Each has its own data, and only one of them was checked. Give clients the endpoints of one cluster. "
            + "If they are meant to be one, see docs/operating/troubleshooting.md#separate-clusters.");
    }
}
