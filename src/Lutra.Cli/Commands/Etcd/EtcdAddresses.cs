using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Hosting;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>Converts etcd's URLs to the addresses of <c>lutra serve</c>. The scheme of each URL decides whether it uses TLS.</summary>
internal sealed class EtcdAddresses
{
    private const string ListenClients = "listen-client-urls";
    private const string ListenHttp = "listen-client-http-urls";
    private const string AdvertiseClients = "advertise-client-urls";
    private const string ListenPeers = "listen-peer-urls";
    private const string ListenMetrics = "listen-metrics-urls";

    private static readonly HttpUrl clientDefault = new(IsTls: false, "localhost:2379");

    private readonly EtcdSettings settings;
    private readonly EtcdUrls urls;
    private readonly HttpUrl[] clients;
    private readonly HttpUrl[] sockets;
    private readonly HttpUrl[] metrics;
    private readonly HttpUrl? advertised;
    private readonly UrlOptions node;

    /// <summary>Reads the URLs, and sets the options that they stand for.</summary>
    /// <param name="name">The value of <c>--name</c>.</param>
    /// <param name="isMember">The node's directory belongs to a cluster.</param>
    public EtcdAddresses(EtcdSettings settings, string name, bool isMember)
    {
        this.settings = settings;
        urls = new EtcdUrls(settings);
        var listeners = urls.ReadListeners(ListenClients, EtcdUrls.ClientRole, clientDefault)
            .Concat(urls.ReadListeners(ListenHttp, EtcdUrls.HttpRole)).ToLookup(url => url.IsSocket);
        (clients, sockets) = ([.. listeners[false]], [.. listeners[true]]);
        metrics = urls.ReadListeners(ListenMetrics, EtcdUrls.MetricsRole);
        var initial = InitialCluster.Read(settings, urls, name, isMember);
        var own = new MemberUrls(initial.Own, urls.Read(AdvertiseClients, EtcdUrls.ClientRole, clientDefault), name);
        var peers = urls.ReadListeners(ListenPeers, EtcdUrls.PeerRole, InitialCluster.PeerDefault);
        advertised = own.Client.FirstOrDefault(url => !url.IsSocket);

        // Unlike in etcd, peers may use the address of the clients.
        var hasOneAddress = clients.Length > 0 && own.PeerAddress == advertised?.NormalAddress;
        IsShared = hasOneAddress || peers.Any(url => url.Address == clients.FirstOrDefault()?.Address);
        node = new UrlOptions(own, IsShared ? [clients[0]] : peers, initial.Others)
        {
            HasPeerUrls = settings.Related.ContainsKey(OptionTable.PeerAddr.Etcd),
        };
        if (IsShared && settings.Related.ContainsKey(ListenPeers) && peers.FirstOrDefault(url => url != clients[0]) is { } unused)
        {
            settings.Note($"{urls.OriginOf(ListenPeers)} has {unused}, but peers use the address of the clients, {clients[0]}. For a port "
                + $"of their own, name only that here and in {urls.OriginOf(OptionTable.PeerAddr.Etcd)}.");
        }

        SetClientAddresses();
        if (!hasOneAddress)
            SetPeerAddresses();
        if (clients.Concat(node.PeerListeners).Any(url => !url.IsTls))
            settings.Set(OptionTable.InsecureListen, true);
        Check(own);
    }

    /// <summary>Clients and peers connect to the same listener.</summary>
    public bool IsShared { get; }

    /// <summary>The first URL for clients or metrics that uses TLS, or null.</summary>
    public Setting? SecureForClients => FirstSecure(ListenClients, [.. clients, .. sockets]) ?? FirstSecure(ListenMetrics, metrics);

    /// <summary>The first URL for peers that uses TLS, or null.</summary>
    public Setting? SecureForPeers => FirstSecure(ListenPeers, node.PeerListeners);

    /// <summary>Adds what the options of <c>lutra serve</c> cannot express.</summary>
    public ServeOptions Complete(ServeOptions options) => options with
    {
        Node = options.Node with { Urls = node, Address = advertised is null ? node.Own.PeerAddress : options.Node.Address },
        Api = options.Api with
        {
            Address = (clients is [{ IsTls: false }, ..] && options.Tls.Server is not null ? "http://" : "") + options.Api.Address,
            Sockets = sockets,
            HasOnlySockets = clients.Length == 0,
        },
    };

    private void SetClientAddresses()
    {
        // The options of lutra serve need both addresses even if clients use only Unix sockets.
        const string Unused = "localhost:1";
        settings.Set(OptionTable.Addr, advertised?.Address ?? Unused, urls.OriginOf(AdvertiseClients));
        settings.Set(OptionTable.Listen, clients.FirstOrDefault()?.Address ?? Unused, urls.OriginOf(ListenClients));
        if (clients.Length > 1)
            SetListeners(OptionTable.ListenMore, ListenClients, clients[1..], isTlsDefault: SecureForClients is not null);
        if (metrics.Length > 0)
            SetListeners(OptionTable.ListenMetrics, ListenMetrics, metrics, isTlsDefault: false);
    }

    private void SetPeerAddresses()
    {
        settings.Set(OptionTable.PeerAddr, node.Own.PeerAddress, urls.OriginOf(OptionTable.PeerAddr.Etcd));
        settings.Set(OptionTable.PeerListen, node.PeerListeners[0].Address, urls.OriginOf(ListenPeers));
        foreach (var fault in node.PeerListeners.Skip(1).Select(url => HostRules.FaultOfListening(url.Address)).OfType<string>())
            settings.Refuse($"{urls.OriginOf(ListenPeers)}: {fault}");
    }

    private void Check(MemberUrls own)
    {
        if (IsShared && !clients[0].IsTls && SecureForClients is { } secure)
            settings.Refuse($"{secure.Origin} has {secure.Text}, but peers share {clients[0]} with clients. Give them another port.");
        if (own.Peer.Concat(own.Client).FirstOrDefault(url => !url.CanBeAdvertised) is { } invalid)
            settings.Refuse($"{invalid} cannot be advertised: it needs a host name or an IP address.");
        if (!own.Fits)
            settings.Refuse($"--name and the advertised URLs can have at most {MemberUrls.BytesMax} bytes together.");
    }

    private Setting? FirstSecure(string flag, IEnumerable<HttpUrl> listeners) =>
        listeners.FirstOrDefault(url => url.IsTls) is { } secure ? new Setting(secure.ToString(), urls.OriginOf(flag)) : null;

    private void SetListeners(ListOption option, string flag, HttpUrl[] listeners, bool isTlsDefault) =>
        settings.Set(option, [.. listeners.Select(url => url.IsTls == isTlsDefault ? url.Address : url.ToString())], urls.OriginOf(flag));
}
