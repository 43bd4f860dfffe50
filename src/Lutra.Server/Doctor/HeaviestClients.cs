using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Server.Logging;
using Lutra.Server.Metrics;

namespace Lutra.Server.Doctor;

/// <summary>Chooses and describes the clients that a node names in its report.</summary>
internal static class HeaviestClients
{
    /// <summary>Lighter clients, such as the console itself, are not worth naming.</summary>
    public const int WeightMin = 100;

    /// <summary>How many clients a finding or the summary names.</summary>
    public const int ShownMax = 3;

    // These bound the size of a report. Kinds beyond the first limit are summed by client.
    private const int KindsMax = 200;
    private const int LightClientsMax = 300;

    /// <param name="clients">The heaviest first.</param>
    public static void AddTo(MemberReport report, IReadOnlyList<ClientReport> clients)
    {
        ClientUse[] uses = [.. clients.Where(client => client.Weight > 0).Select(UseOf)];
        ClientUse[] light = [.. uses.Skip(KindsMax).GroupBy(use => (use.Host, use.User))
            .Select(client => client.Aggregate((sum, use) => sum.Plus(use))).OrderByDescending(use => use.Cost)];
        report.ClientUses = [.. uses.Take(KindsMax), .. light.Take(LightClientsMax)];
        report.OmitsClients = light.Length > LightClientsMax ? true : null;
        report.Clients = Among(clients);
    }

    private static ClientUse UseOf(ClientReport client)
    {
        var (load, kind) = (client.Load, client.Load.Kind);
        return new ClientUse(
            kind.Host, load.Address, kind.User, ClientText.NameOf(kind.Request), kind.Prefix, client.Weight, load[LoadCount.Requests],
            TimeSpan.FromTicks(load[LoadCount.Ticks]).TotalMilliseconds, load[LoadCount.SentBytes], load[LoadCount.Events], load.Watches,
            load.Leases.Count);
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
