using System.Text.Json;
using Lutra.Node.Api.Reports;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor;

/// <summary>Joins what the members report of their clients. A client is a user on a host, whichever nodes it connects to.</summary>
internal static class ClusterClients
{
    private const int KindsMax = 5;

    /// <summary>The costliest <see cref="Fleets"/>, including those of one host.</summary>
    public static IEnumerable<string> Top(IEnumerable<MemberReport> reports) => Costliest(Fleets.Of(UsesOf(reports)));

    /// <param name="onlyUser">Null for root, who sees all.</param>
    public static ClientsReply ReplyOf(ClusterView cluster, string? onlyUser)
    {
        ClientUse[] uses = [.. UsesOf(cluster.Reports).Where(use => onlyUser is null || use.User == onlyUser)];
        var started = cluster.Members.Where(member => member.Member.HasStarted);
        return new ClientsReply(
            [.. uses.GroupBy(use => (use.Host, use.User)).Select(client => Join([.. client])).OrderByDescending(client => client.Cost)],
            [.. started.Select(member => GapOf(member)).OfType<string>()],
            Restricted: onlyUser is not null,
            [.. Costliest(Fleets.Of(uses).Where(fleet => Fleets.HostsOf(fleet) > 1)).Select(text => $"{text}.")]);
    }

    private static IEnumerable<ClientUse> UsesOf(IEnumerable<MemberReport> reports) =>
        reports.SelectMany(node => node.ClientUses ?? [], (node, use) => use with { Node = node.Name });

    private static IEnumerable<string> Costliest(IEnumerable<ClientUse[]> fleets) => fleets
        .Select(fleet => (Uses: fleet, Cost: fleet.Sum(use => use.Cost)))
        .Where(fleet => fleet.Cost >= HeaviestClients.WeightMin).OrderByDescending(fleet => fleet.Cost).Take(HeaviestClients.ShownMax)
        .Select(fleet => Describe(fleet.Uses));

    private static string Describe(ClientUse[] fleet) => Fleets.DescribeHosts(fleet) is { } hosts
        ? Describe(Join([.. fleet.Select(Fleets.WithoutOrdinal)]), hosts)
        : Describe(Join(fleet), hosts: null);

    /// <summary>What a client mostly does, and its figures.</summary>
    private static string Describe(ClusterClient client, string? hosts) =>
        $"{ClientText.Describe(hosts ?? client.Address, client.User, client.Request, client.Prefix)}: "
        + $"{Figures.Count(client.Requests, "request")} and {Figures.Size(client.SentBytes)} sent in the last minute"
        + (client.Failed > 0 ? $", {Figures.Count(client.Failed)} failed (last error: {client.LastError})" : "")
        + (client.Connections > 1 ? $", {Figures.Count(client.Connections, "connection")}" : "")
        + (client.Watches > 0 ? $", {Figures.Count(client.Watches)} {(client.Watches == 1 ? "watch" : "watches")}" : "")
        + (client.Events > 0 ? $", {Figures.Count(client.Events, "event")}" : "")
        + (client.Scanned > 0 ? $", {Figures.Count(client.Scanned, "old change")} scanned" : "")
        + (client.Leases > 0 ? $", {Figures.Count(client.Leases, "lease")}" : "")
        + $", on {ClusterView.Nodes(client.Nodes)}";

    private static ClusterClient Join(ClientUse[] uses)
    {
        var all = ClientUse.Sum(uses);
        string[] nodes = [.. uses.Select(use => use.Node).Distinct()];
        ClientKind[] kinds = [.. Fleets.KindsOf(uses).Take(KindsMax)];
        var busiest = kinds.FirstOrDefault();
        return new ClusterClient(
            all.Address, nodes, all.Cost, all.Requests, Math.Round(all.Millis, 3), all.SentBytes, all.Events, all.Watches, all.Leases,
            busiest?.Request ?? "", busiest?.Prefix ?? "", kinds, all.User, all.Failed, all.LastError, all.Connections, all.Scanned);
    }

    private static string? GapOf(ReportedMember member) => member.Report switch
    {
        null => $"The clients of node {member.Name} are missing. {member.Fault ?? "It is not reachable."}",
        { OmitsClients: true } => $"Node {member.Name} has too many clients to report them all. The lightest are summed as 'others'.",
        _ => null,
    };
}

/// <summary>The response to <c>GET /clients</c>.</summary>
/// <param name="Gaps">A sentence for each member whose clients are missing.</param>
/// <param name="Restricted">Only the caller's own clients are listed.</param>
/// <param name="Fleets">A sentence for each of the costliest fleets of several hosts.</param>
internal sealed record ClientsReply(ClusterClient[] Clients, string[] Gaps, bool Restricted = false, string[]? Fleets = null)
{
    /// <exception cref="JsonException">The JSON is not such a response.</exception>
    public static ClientsReply Read(JsonElement json) =>
        json.Deserialize(DoctorJson.Format.ClientsReply) is { } reply
        && reply.Gaps.Concat(reply.Fleets ?? []).All(text => text is not null)
        && reply.Clients.All(client => client?.Kinds.All(kind => kind is not null) == true)
            ? reply
            : throw DoctorJson.Malformed();
}

/// <summary>The sum of a client's <see cref="ClientUse"/>s. Request and prefix are those of its costliest kind.</summary>
/// <param name="Kinds">The costliest first.</param>
internal sealed record ClusterClient(
    string Address, string[] Nodes, long Cost, long Requests, double Millis, long SentBytes, long Events, long Watches, long Leases,
    string Request, string Prefix, ClientKind[] Kinds, string? User = null, long Failed = 0, string? LastError = null,
    long Connections = 0, long Scanned = 0);

internal sealed record ClientKind(string Request, string Prefix, long Cost);
