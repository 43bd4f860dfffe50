using Lutra.Protocol.Operators;

namespace Lutra.Cli.Commands.Status;

/// <summary>The findings that no node can make, because only the client knows which endpoints it takes for one store.</summary>
internal static class SeparateClusters
{
    private const string Cure = "docs/operating/troubleshooting.md#separate-clusters";

    public static IEnumerable<Finding> Among(EndpointIdentity[] endpoints) => [.. OfClusters(endpoints), .. OfClones(endpoints)];

    private static IEnumerable<Finding> OfClusters(EndpointIdentity[] endpoints)
    {
        var clusters = endpoints.Where(each => each.Cluster is not null).ToLookup(each => each.Cluster, each => each.Address);
        if (clusters.Count < 2)
            yield break;
        var list = string.Join("; ", clusters.Select(cluster => $"{string.Join(", ", cluster)} to {cluster.Key}"));
        yield return new Finding(
            "separate_clusters", null, FindingLevel.Problem, $"The endpoints belong to {clusters.Count} different clusters: {list}.",
            "Each has its own data, and only one of them was checked. Give clients the endpoints of one cluster. "
            + $"If they are meant to be one, see {Cure}.");
    }

    // One process may answer at several addresses.
    private static IEnumerable<Finding> OfClones(EndpointIdentity[] endpoints) =>
        from process in endpoints.Where(each => each.Run is not null).DistinctBy(each => each.Run)
        group process.Address by process.Node into addresses
        where addresses.Count() > 1
        select new Finding(
            "clone", null, FindingLevel.Problem, $"The nodes at {string.Join(", ", addresses)} run on copies of one data directory.",
            $"Each may have writes that the others lack, and only one was checked. Give clients only one of them, and see {Cure}.");
}

/// <summary>Who has answered at an endpoint. Only the address is known of a node that has not responded, or has no cluster yet.</summary>
/// <param name="Node">The id of the data directory, which its copies share.</param>
/// <param name="Run">The id of the process, if the node reports it.</param>
internal sealed record EndpointIdentity(string Address, string? Cluster = null, string? Node = null, string? Run = null);
