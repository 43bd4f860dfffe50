using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds members that are much slower than the others, and disks that are slow by any measure.</summary>
internal static class LatencyCheck
{
    private const double SlowSyncMillis = 100;
    private const int SlowSamples = 6;

    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        var disks = cluster.Reports
            .Where(node => node.Samples.SyncSlowest.Recent().Count(millis => millis > SlowSyncMillis) >= SlowSamples)
            .Select(node => SlowDisk(node.Name, $"The 99th percentile of sync latency exceeds {SlowSyncMillis} ms."));
        return cluster.Own.SlowMembers.Select(slow => Of(slow, cluster.Names)).Concat(disks).DistinctBy(one => (one.Code, one.Subject));
    }

    private static Finding Of(SlowMember slow, OptionNames names)
    {
        var figures = $"{slow.Millis} ms, against {slow.UsualMillis} ms on other nodes";
        return slow.Cause switch
        {
            SlowMember.Pauses => new Finding(
                "pauses", slow.Name, FindingLevel.Warning, $"Node {slow.Name} is slow because its process pauses.",
                $"The average wait is {figures}. Check for a CPU limit, other load, swapping or long garbage collections.")
            {
                Over = $"Node {slow.Name} no longer pauses.",
            },
            SlowMember.Link => new Finding(
                "slow_link", slow.Name, FindingLevel.Warning, $"The links of node {slow.Name} to its peers are slow.",
                $"A round trip to a majority takes {figures}. Check its network. "
                + $"If it is at a distant site, give it a negative {names[OptionTable.LeaderPriority]}.")
            {
                Over = $"The links of node {slow.Name} are back to normal.",
            },
            _ => SlowDisk(slow.Name, $"A sync takes {figures}."),
        };
    }

    private static Finding SlowDisk(string name, string evidence) => new(
        "slow_disk", name, FindingLevel.Warning, $"The disk of node {name} is slow, which can delay writes.",
        $"{evidence} Check for other load on the disk.")
    {
        Over = $"The disk latency of node {name} is back to normal.",
    };
}
