using System.Net;
using Lutra.Abstractions;

namespace Lutra.Node.Model.Options;

/// <summary>What the options of a node mean for the security of its peer connections.</summary>
internal static class PeerSecurity
{
    public static bool RequiresSecret(LutraNodeOptions options) => options.PeerSecret is { } text && !new PeerSecrets(text).AllowsCleartext;

    /// <summary>Whether a peer must prove itself with the secret or a certificate.</summary>
    public static bool VerifiesPeers(LutraNodeOptions options) =>
        RequiresSecret(options) || options.PeerTls is { SkipVerification: false, AcceptsAnybody: false };

    /// <summary>Whether the migration to a secret is unfinished, so that cleartext peers are still accepted.</summary>
    public static bool IsExposed(LutraNodeOptions options) => options.PeerSecret is not null && !RequiresSecret(options);

    /// <summary>Why the node must not accept peers at an address that other machines can reach, or null.</summary>
    /// <param name="isMember">Whether the node has a cluster. Only then can it be on its way from cleartext to a secret.</param>
    public static string? RefusalOfListening(LutraNodeOptions options, string address, bool isMember)
    {
        if (VerifiesPeers(options) || (isMember && IsExposed(options)) || options is { InsecurePeers: true } or { Mode: NodeMode.Etcd })
            return null;
        var names = options.Names;
        var remedy = IsExposed(options)
            ? $"This node is new, so remove \"{PeerSecrets.Cleartext}\" from {names[OptionTable.PeerSecret]}"
            : $"Set {names[OptionTable.PeerSecret]} on all nodes; in a running cluster, first as \"{PeerSecrets.Cleartext},SECRET\"";
        return $"Other machines can connect to {address} as peers, and so read and change all data. {remedy}. If the network is trusted, "
            + $"set {(names.IsEmbedded ? nameof(LutraNodeOptions.InsecurePeers) : names[OptionTable.InsecureListen])} instead.";
    }

    /// <summary>The same for the addresses that only peers use.</summary>
    public static string? RefusalOfListeners(LutraNodeOptions options, bool isMember) =>
        ListenersOf(options).Select(url => url.Address).FirstOrDefault(IsReachable) is { } reachable
            ? RefusalOfListening(options, reachable, isMember)
            : null;

    /// <summary>The addresses that only peers use.</summary>
    public static IReadOnlyList<HttpUrl> ListenersOf(LutraNodeOptions options) => !options.ListenForPeers ? []
        : options.Urls?.PeerListeners
        ?? [new HttpUrl(options is not { PeerTls: null, PeerSecret: null }, options.PeerListenAddress ?? options.EffectivePeerAddress)];

    /// <summary>False also for an invalid address, at which nothing can listen.</summary>
    public static bool IsReachable(string address) => HostAndPort.TryParse(address) is not null && !IsLoopback(address);

    public static bool IsLoopback(string address)
    {
        var host = HostAndPort.Parse(address).Host;
        return IPAddress.TryParse(host, out var ip)
            ? IPAddress.IsLoopback(ip)
            : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
    }
}
