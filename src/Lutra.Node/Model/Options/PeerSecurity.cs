using System.Net;
using Lutra.Abstractions;

namespace Lutra.Node.Model.Options;

/// <summary>What the options of a node mean for the security of its peer connections.</summary>
internal static class PeerSecurity
{
    public static bool RequiresSecret(LutraNodeOptions options) => options.PeerSecret is { } text && !new PeerSecrets(text).AllowsCleartext;

    /// <summary>Whether cleartext peers are accepted from other machines without the user's consent, or by an unfinished migration.</summary>
    public static bool IsExposed(LutraNodeOptions options)
    {
        if (options.PeerSecret is not null)
            return !RequiresSecret(options);
        if (options is { PeerTls: not null } or { InsecurePeers: true } or { ListenForPeers: false, Peers.Count: 0, Join: false })
            return false;
        return !IsLoopback(options.PeerListenAddress ?? options.EffectivePeerAddress);
    }

    /// <summary>The addresses that only peers use.</summary>
    public static IReadOnlyList<HttpUrl> ListenersOf(LutraNodeOptions options) => !options.ListenForPeers ? []
        : options.Urls?.PeerListeners
        ?? [new HttpUrl(options is not { PeerTls: null, PeerSecret: null }, options.PeerListenAddress ?? options.EffectivePeerAddress)];

    public static bool IsLoopback(string address)
    {
        var host = HostAndPort.Parse(address).Host;
        return IPAddress.TryParse(host, out var ip)
            ? IPAddress.IsLoopback(ip)
            : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
    }

    public static string? WarningOf(LutraNodeOptions options) => IsExposed(options) ? $"This node accepts peers without TLS. {AdviceFor(options.Names)}" : null;

    public static string AdviceFor(OptionNames names) =>
        $"Anyone who reaches its peer address can read and change all data. Set {names[OptionTable.PeerSecret]} on all nodes, "
        + $"at first with \",{PeerSecrets.Cleartext}\" appended and then without it. If the network is trusted, set "
        + $"{(names.IsEmbedded ? nameof(LutraNodeOptions.InsecurePeers) : names[OptionTable.InsecureListen])} instead.";
}
