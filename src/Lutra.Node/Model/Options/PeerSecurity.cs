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
    public static string? RefusalOfListening(LutraNodeOptions options, string address)
    {
        if (VerifiesPeers(options) || options is { PeerSecret: not null } or { InsecurePeers: true } or { Mode: NodeMode.Etcd })
            return null;
        var names = options.Names;
        return $"Other machines can connect to {address} as peers, and so read and change all data. Set {names[OptionTable.PeerSecret]} "
            + $"on all nodes; in a running cluster, first as \"{PeerSecrets.Cleartext},SECRET\". If the network is trusted, set "
            + $"{(names.IsEmbedded ? nameof(LutraNodeOptions.InsecurePeers) : names[OptionTable.InsecureListen])} instead.";
    }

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
