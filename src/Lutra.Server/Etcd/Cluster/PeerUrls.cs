using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd.Cluster;

/// <summary>Converts between etcd's URLs and Lutra's members.</summary>
internal static class PeerUrls
{
    /// <summary>Throws if a URL is invalid, or if there are none or too many.</summary>
    public static MemberUrls Parse(IReadOnlyList<string> urls)
    {
        var parsed = MemberUrls.OfPeer([.. urls.Distinct().Select(Parse)]);
        return parsed is { Peer.Count: > 0, Fits: true } ? parsed : throw new GrpcException(EtcdErrors.BadMemberUrls);
    }

    /// <summary>The URLs that the cluster has recorded. A member without any is taken to use TLS where this node does.</summary>
    public static MemberUrls Of(ClusterMember member, bool clientsUseTls, LutraNodeOptions own)
    {
        var peersUseTls = own.PeerAddress is null ? clientsUseTls
            : own.Urls?.PeerListeners.Any(url => url.IsTls) ?? (own.PeerTls is not null || PeerSecurity.RequiresSecret(own));
        var urls = MemberUrls.TryParse(member.Attributes) ?? MemberUrls.OfPeer([new HttpUrl(peersUseTls, member.PeerAddress)]);

        // Clients take a member without a name as not started, and do not connect to it.
        return member.HasStarted && urls.Name.Length == 0
            ? urls with { Name = member.Label, Client = [new HttpUrl(clientsUseTls, member.ClientAddress)] }
            : urls;
    }

    private static HttpUrl Parse(string text) =>
        HttpUrl.TryParse(text.Trim()) is { Address: not [':', ..] } url && PeerAddress.TryParse(url.Address, out _) is not null
            ? url
            : throw new GrpcException(EtcdErrors.BadMemberUrls);
}
