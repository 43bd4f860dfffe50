using System.Text.RegularExpressions;
using Lutra.Node.Admission;
using Lutra.Node.Api.Reports;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor;

/// <summary>Finds the replicas of a service: the clients of one user, or those without a user whose busiest kind is the same.</summary>
internal static partial class Fleets
{
    public static IEnumerable<ClientUse[]> Of(IEnumerable<ClientUse> uses) => ClientsOf(uses)
        .GroupBy(client => (client[0].User, client[0].User is null ? BusiestOf(client.Select(WithoutOrdinal)) : default))
        .Select(fleet => fleet.SelectMany(client => client).ToArray());

    /// <summary>Ends the prefix before a name such as <c>web-7</c>, which differs between replicas.</summary>
    public static ClientUse WithoutOrdinal(ClientUse use) =>
        NumberedName().Match(use.Prefix) is { Success: true } name ? use with { Prefix = use.Prefix[..name.Index] } : use;

    /// <summary>The sums of unnamed hosts stay apart by kind, because they may belong to different fleets.</summary>
    public static IEnumerable<ClientUse[]> ClientsOf(IEnumerable<ClientUse> uses) => uses
        .GroupBy(use => (use.Host, use.User, IsNamed(use) ? default : (use.Request, use.Prefix)))
        .Select(client => client.ToArray());

    /// <returns>The costliest first. All replicas break ties alike.</returns>
    public static ClientKind[] KindsOf(IEnumerable<ClientUse> uses) =>
    [
        .. uses.Where(use => use.Request.Length > 0).GroupBy(use => (use.Request, use.Prefix))
            .Select(kind => new ClientKind(kind.Key.Request, kind.Key.Prefix, kind.Sum(use => use.Cost)))
            .OrderByDescending(kind => kind.Cost).ThenBy(kind => kind.Request + kind.Prefix, StringComparer.Ordinal),
    ];

    /// <summary>A lower bound if some hosts are unnamed, because several nodes may have counted the same ones.</summary>
    public static int HostsOf(ClientUse[] fleet) =>
        Math.Max(fleet.Where(IsNamed).DistinctBy(use => use.Host).Count(), fleet.Max(use => use.FleetHosts) ?? 1);

    /// <summary>Such as "100 hosts", with the host that causes most of the cost, if there is one. Null for a single host.</summary>
    public static string? DescribeHosts(ClientUse[] fleet)
    {
        var (hosts, cost) = (HostsOf(fleet), fleet.Sum(use => use.Cost));
        if (hosts == 1)
            return null;
        var main = fleet.Where(IsNamed).GroupBy(use => use.Host).FirstOrDefault(host => host.Sum(use => use.Cost) > cost / 2);
        return $"{(fleet.All(IsNamed) ? "" : "at least ")}{Figures.Count(hosts, "host")}{(main is null ? "" : $", mostly {main.Key}")}";
    }

    private static bool IsNamed(ClientUse use) => use.Host != LoadKind.OtherHosts;

    private static (string Request, string Prefix) BusiestOf(IEnumerable<ClientUse> uses) =>
        KindsOf(uses) is [var kind, ..] ? (kind.Request, kind.Prefix) : default;

    // A version such as v1 is not an ordinal.
    [GeneratedRegex("(?<=^|[/:])(?!v[0-9])[^/:]*[0-9](?:[/:]|$)")]
    private static partial Regex NumberedName();
}
