using System.Net;
using Lutra.Abstractions;
using Lutra.Client;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>What etcd's options that begin with <c>--initial-</c> say about a node and its peers.</summary>
/// <param name="Own">The node's peer URLs until the cluster has recorded some.</param>
/// <param name="Others">The URLs of the other nodes; empty if the node is a member already.</param>
internal sealed record InitialCluster(IReadOnlyList<HttpUrl> Own, IReadOnlyList<HttpUrl> Others)
{
    public static readonly HttpUrl PeerDefault = new(IsTls: false, "localhost:2380");

    private const string Advertise = "initial-advertise-peer-urls";
    private const string List = "initial-cluster";

    /// <summary>Also sets the list of peers, and whether the node joins.</summary>
    /// <param name="name">The value of <c>--name</c>.</param>
    /// <param name="isMember">The node's directory belongs to a cluster.</param>
    public static InitialCluster Read(EtcdSettings settings, EtcdUrls urls, string name, bool isMember)
    {
        var state = settings.Related.GetValueOrDefault("initial-cluster-state");
        var joins = state is { Text: "existing" };
        if (joins)
            settings.Set(OptionTable.Join, true);
        else if (state is not null and not { Text: "new" })
            settings.Refuse($"{state.Origin} is \"{state.Text}\", but must be new or existing.");

        var advertised = urls.Read(Advertise, EtcdUrls.PeerRole, PeerDefault);
        var nodes = Entries(settings, urls, isMember).ToLookup(entry => entry.Name, entry => entry.Url);
        HttpUrl[] own = isMember || !nodes.Contains(name) ? advertised : [.. nodes[name]];
        if (!isMember && nodes.Count > 0 && !nodes.Contains(name))
            settings.Refuse($"--{List} does not name this node: couldn't find local name \"{name}\" in it.");
        else if (!isMember && !joins && !MayBeSame(own, advertised))
            settings.Refuse($"The URL of {name} in --{List} differs from --{Advertise} ({string.Join(',', advertised)}).");

        var others = nodes.Where(node => node.Key != name).ToArray();
        var (label, ownAddress) = (settings.Node.Label, AddressOf(own));
        var peers = isMember || joins
            ? others.SelectMany(node => AddressesOf(node).Select(address => (Name: node.Key, Address: address)))
                .DistinctBy(peer => peer.Address).Where(peer => peer.Address != ownAddress && IsValid(peer.Address))
                .Select(peer => isMember || peer.Name.Length == 0 ? peer.Address : $"{EtcdNames.LabelOf(peer.Name)}={peer.Address}")
                .Take(PeerList.EntriesMax - 1).Append($"{label}={ownAddress}")
            : nodes.Select(node => $"{(node.Key == name ? label : EtcdNames.LabelOf(node.Key))}={AddressOf([.. node])}");
        if (others.Length > 0)
            settings.Set(OptionTable.Peers, [.. peers]);
        return new InitialCluster(own, isMember ? [] : [.. others.SelectMany(node => node)]);
    }

    private static bool IsValid(string address) => PeerAddress.TryParse(address, out _) is not null;

    /// <summary>A member looks at the list only for addresses to try while it has no leader, so it skips what is invalid.</summary>
    private static IEnumerable<(string Name, HttpUrl Url)> Entries(EtcdSettings settings, EtcdUrls urls, bool isMember)
    {
        foreach (var part in urls.Parts(List))
        {
            if (part.Text.Split('=', 2) is [var name, var text])
            {
                if ((isMember ? HttpUrl.TryParse(text) : urls.Parse(part with { Text = text }, EtcdUrls.PeerRole)) is { } url)
                    yield return (name, url);
            }
            else if (!isMember)
            {
                settings.Refuse($"{part.Origin} has \"{Endpoints.WithoutPassword(part.Text)}\", but must be a list of NAME=URL.");
            }
        }
    }

    private static string AddressOf(IReadOnlyList<HttpUrl> urls) => MemberUrls.OfPeer(urls).PeerAddress;

    // Members that have not started share the empty name.
    private static IEnumerable<string> AddressesOf(IGrouping<string, HttpUrl> node) =>
        node.Key.Length == 0 ? node.Select(url => url.NormalAddress) : [AddressOf([.. node])];

    // etcd resolves host names before it compares. Here a name may stand for any address.
    private static bool MayBeSame(HttpUrl[] some, HttpUrl[] others) =>
        some.All(one => others.Any(other => MayBeSame(one, other))) && others.All(one => some.Any(other => MayBeSame(one, other)));

    private static bool MayBeSame(HttpUrl one, HttpUrl other)
    {
        var (first, second) = (HostAndPort.Parse(one.Address), HostAndPort.Parse(other.Address));
        return one.IsTls == other.IsTls && first.Port == second.Port
            && (!IPAddress.TryParse(first.Host, out var ip) || !IPAddress.TryParse(second.Host, out var otherIp) || ip.Equals(otherIp));
    }
}
