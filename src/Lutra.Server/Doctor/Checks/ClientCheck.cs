using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds nodes that throttle, refuse or fail to log their clients, and limits that are nearly reached.</summary>
internal static class ClientCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        foreach (var node in cluster.Reports)
        {
            if (node.Throttled + node.Dropped > 0)
                yield return Throttling(cluster, node);
            if (node.FailedLogins is not null)
                yield return FailedLogins(node);
            if (node.AccessLogLoss is not null)
                yield return AccessLogLoss(cluster, node);
            foreach (var limit in node.Capacity ?? [])
            {
                var level = limit.Reached ? FindingLevel.Problem : FindingLevel.Warning;
                yield return new Finding("limit", node.Name, level, $"Node {node.Name}: {limit.Text}", limit.Advice);
            }
        }
    }

    private static Finding FailedLogins(MemberReport node) => new(
        "failed_logins", node.Name, FindingLevel.Warning, $"Node {node.Name} refused {node.FailedLogins}.",
        "Look for clients with an old password. Checking passwords takes up to half of the node's processors.")
    {
        Over = $"Node {node.Name} no longer gets many wrong passwords.",
        Cause = FindingCause.Others,
    };

    private static Finding AccessLogLoss(ClusterView cluster, MemberReport node) => new(
        "access_log", node.Name, FindingLevel.Warning, $"The access log of node {node.Name} has dropped {node.AccessLogLoss}.",
        $"Check the space and the speed of its disk, or log fewer requests with {cluster.Names[OptionTable.AccessLogPrefixes]}.");

    private static Finding Throttling(ClusterView cluster, MemberReport node)
    {
        var limited = node.Clients.Where(client => client.Limited > 0).OrderByDescending(client => client.Limited);
        var others = node.Clients.Take(HeaviestClients.ShownMax).Where(client => client.Limited == 0);
        return new Finding(
            "throttling", node.Name, node.Dropped > 0 ? FindingLevel.Warning : FindingLevel.Note,
            $"Node {node.Name} throttled {Figures.Count(node.Throttled, "request")} and dropped {Figures.Count(node.Dropped)} "
            + "in the last minute because of overload.",
            Listed("Affected", limited.Take(HeaviestClients.ShownMax)) + Listed("Other heavy clients", others)
            + "Look for clients that send too much at once, leak connections or have stalled, "
            + $"or raise {cluster.Names[OptionTable.MemoryLimit]}.")
        {
            Over = $"Node {node.Name} no longer throttles requests.",
            Cause = FindingCause.Others,
        };
    }

    private static string Listed(string title, IEnumerable<ReportedClient> clients) =>
        string.Concat(clients.Select(client => $"{client.Text}. ")) is { Length: > 0 } texts ? $"{title}: {texts}" : "";
}
