using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>
/// Finds members that have not started, are down, cut off or slow. None of that shows that data is lost, so no finding advises a removal.
/// </summary>
internal static class MemberCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        foreach (var member in cluster.Members)
        {
            if (!member.Member.HasStarted)
                yield return NeverStarted(cluster, member);
            else if (member.IsSilent && RefusalCheck.LossOf(cluster, member) is null)
                yield return Unreachable(cluster, member) with { Over = $"Node {member.Name} is reachable again." };
            else if (member.IsSlow)
                yield return Slow(member);
            else if (member.Fault is { } fault)
                yield return new Finding(
                    "no_report", member.Name, FindingLevel.Note, $"Node {member.Name} did not report its status.", fault);
        }

        foreach (var finding in BrokenLinks(cluster))
            yield return finding;
        if (cluster is { Voters.Count: 2, Members.Count: 2 })
        {
            yield return new Finding(
                "two_voters", null, FindingLevel.Note,
                "With two voters, writes stop when either fails.",
                "Add a third member; see 'lutra member add --help'. With only two machines, see docs/operating/two-sites.md.");
        }
    }

    private static Finding NeverStarted(ClusterView cluster, ReportedMember member)
    {
        var join = new JoinAdvice(member.Member, cluster.Members.Select(one => one.Member), cluster.Own.ClusterName);
        var advice = cluster.Names == OptionNames.Serve
            ? $"Start it {JoinAdvice.Start} {join.ServeOptions}"
            : $"Start it at {member.Member.PeerAddress} with {join.OptionsFor(cluster.Names)}.";
        return new Finding(
            "never_started", member.Name, FindingLevel.Warning,
            $"Node {member.Name} was added, but has never started.", advice)
        {
            Over = $"Node {member.Name} has started.",
        };
    }

    private static Finding Unreachable(ClusterView cluster, ReportedMember member)
    {
        var link = cluster.Own.PeerOf(member.Member);
        var cause = CauseOf(link);
        if (link is { Untrusted: true })
        {
            return Problem(
                $"Node {member.Name} accepts connections, but the TLS handshake fails.",
                $"{link.Failure?.TrimEnd('.')}. " + (cluster.Own.Certificates?.Any(certificate => certificate.ForPeers) == true
                    ? "Give it a valid peer certificate and the CAs that the other nodes have. After 'lutra init', copy its credentials."
                    : $"Give all nodes the same {cluster.Names[OptionTable.PeerSecret]}, or valid certificates of the same CA."));
        }

        if (link?.Failure?.Contains(PeerProtocol.UpgradeAdvice, StringComparison.Ordinal) == true)
            return Problem($"Node {member.Name} is too old.", PeerProtocol.UpgradeAdvice);

        MemberReport[] connected = [.. cluster.Reports.Where(report => report.PeerOf(member.Member) is { Connected: true })];
        if (connected.Length > 0)
        {
            return Problem(
                $"Node {cluster.Own.Name} cannot reach node {member.Name}, although {ClusterView.Nodes(connected)} can.",
                $"{cause}Check the network between the two.");
        }

        var advice = link is { Refused: true }
            ? $"Nothing listens at {member.Member.PeerAddress}. Start the node; if it has stopped by itself, its log says why. "
                + "It catches up automatically."
            : $"{cause}Start the node if it is stopped; otherwise check its machine and the network.";
        return Problem($"Node {member.Name} is unreachable.", advice);

        Finding Problem(string text, string cure) => new("unreachable", member.Name, FindingLevel.Problem, text, cure);
    }

    private static Finding Slow(ReportedMember member) => new(
        "slow_member", member.Name, FindingLevel.Warning, $"Node {member.Name} is connected, but slow.",
        $"{member.Fault} Check whether it is overloaded or paused, or its disk hangs. If it has stopped, that shows within seconds.");

    // Between two other members, both of which are up.
    private static IEnumerable<Finding> BrokenLinks(ClusterView cluster) =>
        from one in cluster.Members
        from other in cluster.Members
        where string.CompareOrdinal(one.Name, other.Name) < 0
        let link = one.Report?.PeerOf(other.Member)
        where link is { Connected: false } && other.Report?.PeerOf(one.Member) is { Connected: false }
        select new Finding(
            "link_down", $"{one.Name}/{other.Name}", FindingLevel.Warning, $"Nodes {one.Name} and {other.Name} cannot reach each other.",
            $"{CauseOf(link)}Check the network between the two.");

    private static string CauseOf(ReportedPeer? link) =>
        link?.Failure is { } failure ? $"The last attempt to connect failed: {failure.TrimEnd('.')}. " : "";
}
