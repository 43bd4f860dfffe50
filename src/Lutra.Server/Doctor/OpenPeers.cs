using Lutra.Node.Model.Options;
using Lutra.Server.Transport.Port;
using Lutra.Tls;

namespace Lutra.Server.Doctor;

/// <summary>The ways in which somebody without a user could connect to a node as a peer, and so bypass authentication.</summary>
internal static class OpenPeers
{
    public const string Unverified = "unverified", ClientCa = "client_ca";

    /// <returns>Null if there is none, or authentication is disabled.</returns>
    public static string? Of(LutraNode node, LutraServerOptions? server, Credentials? clientTls)
    {
        var options = node.Options;
        var sharesAddress = server is { Rest.PeerDoor: not null, Tls: null or { Peers: not null } };
        if (!node.Auth.IsEnabled || PeerSecurity.RequiresSecret(options) || !(options.ListenForPeers || sharesAddress))
            return null;
        var isCleartext = options.ListenForPeers
            ? PeerSecurity.ListenersOf(options).Any(url => !url.IsTls && !PeerSecurity.IsLoopback(url.Address))
            : server is { Tls: null } && ServerAddresses.Of(server, options.Names).Clients.Any(listener => !listener.Address.IsLoopback);
        if (isCleartext || options.PeerTls is { SkipVerification: true } or { AcceptsAnybody: true })
            return Unverified;
        var clientCas = clientTls?.Current.Trusted ?? [];
        return node.Lifecycle.Running?.Tls is PeerTls peers && clientCas.Any(peers.AcceptsAllOf) ? ClientCa : null;
    }
}
