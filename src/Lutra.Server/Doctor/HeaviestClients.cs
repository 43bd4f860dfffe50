using Lutra.Node.Admission;
using Lutra.Node.Api.Reports;
using Lutra.Server.Metrics;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor;

/// <summary>Chooses and describes the clients that a node names in its report.</summary>
internal static class HeaviestClients
{
    /// <summary>Lighter clients, such as the console itself, are not worth naming.</summary>
    public const int WeightMin = 100;

    /// <summary>How many clients a finding or the summary names.</summary>
    public const int ShownMax = 3;

    // These bound the size of a report. Kinds beyond the first limit are summed by client, and clients beyond the second by fleet.
    private const int KindsMax = 200;
    private const int LightClientsMax = 300;
    private const int LightFleetsMax = 100;

    /// <param name="clients">The heaviest first.</param>
    public static void AddTo(MemberReport report, IReadOnlyList<ClientReport> clients)
    {
        ClientUse[] uses = [.. clients.Where(client => client.Weight > 0).Select(UseOf)];
        var detailed = uses.Take(KindsMax).Select(use => (use.Host, use.User)).ToHashSet();
        var light = Fleets.ClientsOf(uses.Skip(KindsMax)).OrderByDescending(client => client.Sum(use => use.Cost)).ToArray();
        var ofClients = light.Take(LightClientsMax)
            .Select(client => detailed.Contains((client[0].Host, client[0].User)) ? ClientUse.Sum(client) : SumUnderBusiest(client));
        var unnamed = light.Skip(LightClientsMax).SelectMany(client => client).ToHashSet();
        var ofFleets = Fleets.Of(uses).Where(unnamed.Overlaps).Select(fleet => SumUnderBusiest([.. fleet.Where(unnamed.Contains)]) with
        {
            Host = LoadKind.OtherHosts,
            Address = LoadKind.OtherHosts,
            FleetHosts = Fleets.HostsOf(fleet),
        });
        report.ClientUses = [.. uses.Take(KindsMax), .. ofClients, .. ofFleets.OrderByDescending(use => use.Cost).Take(LightFleetsMax)];
        report.OmitsClients = unnamed.Count > 0 ? true : null;
        report.Clients = Among(clients);
    }

    // Without a user, only the busiest kind tells to which fleet a sum belongs.
    private static ClientUse SumUnderBusiest(ClientUse[] uses)
    {
        var busiest = Fleets.KindsOf(uses)[0];
        return ClientUse.Sum(uses) with { Request = busiest.Request, Prefix = busiest.Prefix };
    }

    private static ClientUse UseOf(ClientReport client)
    {
        var (load, kind, failed) = (client.Load, client.Load.Kind, client.Load[LoadCount.Failed]);
        return new ClientUse(
            kind.Host, load.Address, kind.User, ClientText.NameOf(kind.Request), kind.Prefix, client.Weight, load[LoadCount.Requests],
            TimeSpan.FromTicks(load[LoadCount.Ticks]).TotalMilliseconds, load[LoadCount.SentBytes], load[LoadCount.Events], load.Watches,
            load.Leases.Count, failed, failed > 0 ? load.LastError : null, failed > 0 ? load.LastErrorAt : null, client.Connections,
            load[LoadCount.Scanned]);
    }

    private static ReportedClient[] Among(IReadOnlyList<ClientReport> clients)
    {
        var heaviest = clients.Take(ClientMetrics.ClientsMax).Where(client => client.Weight >= WeightMin);
        var limited = clients.Where(client => Limited(client) > 0).OrderByDescending(Limited).Take(ShownMax);
        return [.. heaviest.Union(limited).Select(client => new ReportedClient(client.Weight, Describe(client), Limited(client)))];
    }

    private static long Limited(ClientReport client) => client.Load[LoadCount.Throttled] + client.Load[LoadCount.Dropped];

    /// <summary>What the client does, and what admission has counted of it.</summary>
    private static string Describe(ClientReport client) =>
        ClientText.Describe(client.Load.Address, client.Load.Kind.User, client.Load.Kind.Request, client.Load.Kind.Prefix)
        + $": {Figures.Count(client.Load[LoadCount.Requests], "request")} in the last minute"
        + (client.Load[LoadCount.Slices] is > 0 and var slices ? $", {Figures.Count(slices, "scan slice")}" : "")
        + (client.Load[LoadCount.ReservedBytes] is > 0 and var reserved ? $", {Figures.Size(reserved)} reserved in total" : "")
        + $", {Figures.Size(client.HeldBytes)} held"
        + (client.Connections > 1 ? $", {Figures.Count(client.Connections, "connection")}" : "")
        + (client.Load[LoadCount.Throttled] is > 0 and var throttled ? $", {Figures.Count(throttled)} throttled" : "")
        + (client.Load[LoadCount.Dropped] is > 0 and var dropped ? $", {Figures.Count(dropped)} dropped" : "");
}
