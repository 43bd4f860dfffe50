using System.Text.Json;
using Lutra.Node.Api;
using Lutra.Server.Logging;

namespace Lutra.Server.Doctor;

/// <summary>Joins what the members report of their clients. A client is a user on a host, whichever nodes it connects to.</summary>
internal static class ClusterClients
{
    private const int KindsMax = 5;

    /// <returns>The costliest first.</returns>
    public static IEnumerable<ClusterClient> Of(IEnumerable<MemberReport> reports) => reports
        .SelectMany(node => node.ClientUses ?? [], (node, use) => (Node: node.Name, Use: use))
        .GroupBy(one => (one.Use.Host, one.Use.User))
        .Select(client => Join([.. client.Select(one => one.Use)], [.. client.Select(one => one.Node).Distinct()]))
        .OrderByDescending(client => client.Cost);

    /// <param name="onlyUser">Null for root, who sees all.</param>
    public static ClientsReply ReplyOf(ClusterView cluster, string? onlyUser) => new(
        [.. Of(cluster.Reports).Where(client => onlyUser is null || client.User == onlyUser)],
        [.. cluster.Members.Where(member => member.Member.HasStarted).Select(member => GapOf(member, onlyUser is null)).OfType<string>()],
        Restricted: onlyUser is not null);

    /// <summary>What a client mostly does, and its figures.</summary>
    public static string Describe(ClusterClient client) =>
        $"{ClientText.Describe(client.Address, client.User, client.Request, client.Prefix)}: "
        + $"{Figures.Count(client.Requests, "request")} and {Figures.Size(client.SentBytes)} sent in the last minute"
        + (client.Watches > 0 ? $", {Figures.Count(client.Watches)} {(client.Watches == 1 ? "watch" : "watches")}" : "")
        + (client.Events > 0 ? $", {Figures.Count(client.Events, "event")}" : "")
        + (client.Leases > 0 ? $", {Figures.Count(client.Leases, "lease")}" : "")
        + $", on {(client.Nodes.Length == 1 ? "node" : "nodes")} {string.Join(", ", client.Nodes)}";

    private static ClusterClient Join(ClientUse[] uses, string[] nodes)
    {
        var all = uses.Aggregate((sum, use) => sum.Plus(use));
        ClientKind[] kinds = [.. uses.Where(use => use.Request.Length > 0).GroupBy(use => (use.Request, use.Prefix))
            .Select(kind => new ClientKind(kind.Key.Request, kind.Key.Prefix, kind.Sum(use => use.Cost)))
            .OrderByDescending(kind => kind.Cost).Take(KindsMax)];
        var busiest = kinds.FirstOrDefault();
        return new ClusterClient(
            all.Address, nodes, all.Cost, all.Requests, Math.Round(all.Millis, 3), all.SentBytes, all.Events, all.Watches, all.Leases,
            busiest?.Request ?? "", busiest?.Prefix ?? "", kinds, all.User);
    }

    private static string? GapOf(ReportedMember member, bool isForRoot) => member.Report switch
    {
        null => $"The clients of node {member.Name} are missing. {member.Fault ?? "It is not reachable."}",
        { ClientUses: null } old =>
            $"The clients of node {member.Name} are missing, because it runs release {old.Version}."
            + (isForRoot && old.Clients is [var heaviest, ..] ? $" Its heaviest: {heaviest.Text}." : ""),
        { OmitsClients: true } => $"Node {member.Name} has too many clients to report them all. The lightest are missing.",
        _ => null,
    };
}

/// <summary>The response to <c>GET /clients</c>.</summary>
/// <param name="Gaps">A sentence for each member whose clients are missing.</param>
/// <param name="Restricted">Only the caller's own clients are listed.</param>
internal sealed record ClientsReply(ClusterClient[] Clients, string[] Gaps, bool Restricted = false)
{
    /// <exception cref="JsonException">The JSON is not such a response.</exception>
    public static ClientsReply Read(JsonElement json) =>
        json.Deserialize(DoctorJson.Format.ClientsReply) is { } reply && reply.Gaps.All(gap => gap is not null)
        && reply.Clients.All(client => client?.Kinds.All(kind => kind is not null) == true)
            ? reply
            : throw DoctorJson.Malformed();
}

/// <summary>The sum of a client's <see cref="ClientUse"/>s. Request and prefix are those of its costliest kind.</summary>
/// <param name="Kinds">The costliest first.</param>
internal sealed record ClusterClient(
    string Address, string[] Nodes, long Cost, long Requests, double Millis, long SentBytes, long Events, long Watches, long Leases,
    string Request, string Prefix, ClientKind[] Kinds, string? User = null);

internal sealed record ClientKind(string Request, string Prefix, long Cost);
