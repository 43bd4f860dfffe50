using System.Net;
using Lutra.Node.Model;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds running members that do not answer at the peer address that the cluster has recorded for them.</summary>
internal static class AddressCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster) =>
        from member in cluster.Members
        let link = cluster.Reports.Select(report => report.PeerOf(member.Member))
            .FirstOrDefault(link => link is { Connected: true, ConfiguredAddress: not null, Failure: not null })
        where link is not null
        select Misplaced(cluster, member, link.ConfiguredAddress!);

    private static Finding Misplaced(ClusterView cluster, ReportedMember member, string configured)
    {
        const string Risk = "It works by calling the others, but they would not find it if it lost its directory.";
        var recorded = member.Member.PeerAddress;
        var text = $"Node {member.Name} does not answer at its peer address {recorded}; its options name {configured}.";
        if (cluster.Members.FirstOrDefault(other => other.Member.PeerAddress == configured) is { } owner)
            return Advise($"That is the address of node {owner.Name}: start each node with its own directory.");

        var restart = $"Restart it with {recorded} in --listen-peer-urls, or";
        var isTls = MemberUrls.TryParse(member.Member.Attributes)?.Peer.Any(url => url.IsTls) == true;
        return PeerAddress.TryParse(configured, out _) is { } address && !IsWildcard(address.Host)
            ? Advise(
                $"{restart} record the other address:",
                $"etcdctl member update {member.Member.Id} --peer-urls={new HttpUrl(isTls, address.ToString())}")
            : Advise($"{restart} record its address with 'etcdctl member update'.");

        Finding Advise(string advice, string? command = null) =>
            new("peer_address", member.Name, FindingLevel.Warning, text, $"{Risk} {advice}", command);
    }

    private static bool IsWildcard(string host) =>
        IPAddress.TryParse(host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any));
}
