using System.Net;
using Lutra.Abstractions;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// The URLs of a node that runs with etcd's options, and the schemes of its peers. They come from the options until the node is a member,
/// and from the cluster's configuration afterwards. Loop only, except <see cref="AllowsCleartext"/>.
/// </summary>
internal sealed class OwnUrls(UrlOptions options)
{
    private volatile Dictionary<string, bool> isCleartextAt = SchemesOf(options.InitialPeers);

    public string PeerAddress { get; private set; } = options.Own.PeerAddress;

    /// <inheritdoc cref="Peers.Messages.Hello.ConfiguredAddress"/>
    public string? ConfiguredAddress =>
        options.PeerListeners.Any(url => url.NormalAddress == PeerAddress) ? null
        : PeerAddress != options.Own.PeerAddress && options.HasPeerUrls ? options.Own.PeerAddress
        : PeerAddress == options.Own.PeerAddress && options.PeerListeners.Any(MayServeOwnAddress) ? null
        : options.PeerListeners[0].NormalAddress;

    /// <summary>What the node announces as the attributes of its member.</summary>
    public string Attributes { get; private set; } = options.Own.ToString();

    /// <summary>The addresses at which a member may be reached.</summary>
    public static IEnumerable<string> AddressesOf(Member member) =>
        (MemberUrls.TryParse(member.Attributes)?.Peer ?? []).Select(url => url.NormalAddress).Prepend(member.PeerAddress).Distinct();

    /// <summary>Whether the node may dial this address without TLS although it has a certificate. Thread-safe.</summary>
    public bool AllowsCleartext(string address) => isCleartextAt.GetValueOrDefault(address, !options.ListensOnlyWithTls);

    /// <summary>Another configuration is in force.</summary>
    public void Follow(Configuration members, NodeId self)
    {
        // A new node replays the configurations from before its time, whose members may have moved to TLS since.
        if (members.MemberOf(self) is not { } own)
            return;

        // Until its attributes are recorded, a member is moved only to the address that it announces.
        PeerAddress = options.HasPeerUrls && own.Attributes.Length == 0 ? options.Own.PeerAddress : own.PeerAddress;
        Attributes = (options.Own with { Peer = PeerUrlsOf(own) }).ToString();

        // Only members that have connected count, so that adding a member with http:// admits no node without a certificate.
        isCleartextAt = SchemesOf(members.Members.SelectMany(member => MemberUrls.Announced(member.Attributes)?.Peer ?? []));
    }

    private static Dictionary<string, bool> SchemesOf(IEnumerable<HttpUrl> urls) =>
        urls.GroupBy(url => url.NormalAddress).ToDictionary(same => same.Key, same => same.All(url => !url.IsTls));

    // A name may stand for any address.
    private bool MayServeOwnAddress(HttpUrl listener)
    {
        var (bound, own) = (HostAndPort.Parse(listener.Address), HostAndPort.Parse(PeerAddress));
        return bound.Port == own.Port && (!IPAddress.TryParse(own.Host, out _) || !IPAddress.TryParse(bound.Host, out var ip)
            || ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any));
    }

    private IReadOnlyList<HttpUrl> PeerUrlsOf(Member own) =>
        MemberUrls.Announced(own.Attributes) is { } recorded ? recorded.Peer
        : options.Own.PeerAddress == own.PeerAddress ? options.Own.Peer
        : [new HttpUrl(options.PeerListeners.Any(url => url.IsTls), own.PeerAddress)];
}
