using System.Net;
using Lutra.Node.Model.Options;
using Lutra.Server.Port;

namespace Lutra.Server.Transport.Port;

/// <summary>The addresses on which a server listens.</summary>
/// <param name="Clients">Empty if clients use only Unix sockets.</param>
/// <param name="Metrics">Serve only metrics and health checks.</param>
internal sealed record ServerAddresses(IReadOnlyList<ServerListener> Clients, IReadOnlyList<ServerListener> Metrics)
{
    /// <summary>Those of <see cref="Clients"/> that are bound after a takeover.</summary>
    private IReadOnlyList<ServerListener> Late { get; init; } = [];

    public ListenAddress First => Clients.Count > 0 ? Clients[0].Address : new ListenAddress(ListenAddress.Localhost, 0);

    /// <summary>
    /// Throws <see cref="FormatException"/> for an invalid address, and <see cref="ListenException"/> for a cleartext address that other
    /// machines could reach.
    /// </summary>
    public static ServerAddresses Of(LutraServerOptions options, OptionNames names)
    {
        var early = Parse(options.HasOnlySockets ? [] : [options.Address, .. options.MoreAddresses], options.Tls is not null);
        var late = Parse(options.TakeoverAddresses, options.Tls is not null);
        if (late.FirstOrDefault(one => one.Address.Port == 0
            || early.Any(other => other.Covers(one.Address.Ip, one.Address.Port))) is { } own)
        {
            throw new FormatException($"{own.Address} cannot be bound after a takeover: it has no port, or the node listens there.");
        }

        ServerListener[] clients = [.. early, .. late];
        var metrics = Parse(options.MetricsAddresses, isTlsDefault: false);
        if (options.Tls is null && clients.Concat(metrics).FirstOrDefault(listener => listener.AcceptsTls) is { } secure)
            throw new FormatException($"https://{secure.Address} needs a certificate: set {names[OptionTable.CertFile]}.");
        var open = clients.FirstOrDefault(listener => listener is { AcceptsCleartext: true, Address.IsLoopback: false });
        return open is not null && !options.InsecureListen
            ? throw ListenException.NotLoopback(open.Address, names)
            : new(clients, metrics) { Late = late };
    }

    /// <summary>The first address for clients that other machines can reach, or null.</summary>
    public ListenAddress? Reachable => Clients.FirstOrDefault(listener => !listener.Address.IsLoopback)?.Address;

    public bool IsLate(IPEndPoint local) => Late.Any(listener => Binds(listener, local));

    public bool IsForMetrics(IPAddress? localIp, int localPort) => Metrics.Any(listener => listener.Covers(localIp, localPort));

    /// <summary>The configured address for which the server binds an endpoint, and the option that sets it.</summary>
    public (ListenAddress Address, string Option) OriginOf(IPEndPoint local, OptionNames names)
    {
        if (Metrics.FirstOrDefault(listener => Binds(listener, local)) is { } metrics)
            return (metrics.Address, names[OptionTable.ListenMetrics]);

        // etcd's option is a list, so it also stands for the further addresses.
        if (Clients.Skip(1).FirstOrDefault(listener => Binds(listener, local)) is { } more)
            return (more.Address, names[names == OptionNames.Etcd ? OptionTable.Listen : OptionTable.ListenMore]);
        return (First, (names == OptionNames.Serve ? $"{names[OptionTable.Addr]} or " : "") + names[OptionTable.Listen]);
    }

    private static bool Binds(ServerListener listener, IPEndPoint local) =>
        listener.Address.Port == local.Port && (listener.Address.Ip?.Equals(local.Address) ?? IPAddress.IsLoopback(local.Address));

    // An address that is named with both schemes accepts both. Each port 0 is another address.
    private static ServerListener[] Parse(IEnumerable<string> addresses, bool isTlsDefault) =>
    [
        .. addresses.Select((text, at) => (Listener: ServerListener.Parse(text, isTlsDefault), At: at))
            .GroupBy(one => (one.Listener.Address, one.Listener.Address.Port == 0 ? one.At : -1), one => one.Listener)
            .Select(same => new ServerListener(same.Key.Address, same.Any(one => one.AcceptsTls), same.Any(one => one.AcceptsCleartext))),
    ];
}
