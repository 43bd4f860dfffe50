using Lutra.Node.Api.Host;
using Lutra.Node.Model.Options;
using Lutra.Server.Port;

namespace Lutra.Server.Hosting;

/// <summary>Beyond its own machine, a server demands credentials of clients and of peers, unless it was told to be insecure.</summary>
internal static class Exposure
{
    /// <summary>Why the clients need users, or null.</summary>
    /// <param name="reachable">An address of the server that other machines can reach, or null.</param>
    /// <exception cref="ListenException">Anybody could connect there as a peer.</exception>
    public static UsersDemand? Check(ListenAddress? reachable, LutraServerOptions server, LutraNodeOptions node)
    {
        if (reachable is null || server.InsecureListen || node.Mode == NodeMode.Etcd)
            return null;
        if (server is { Rest.PeerDoor: not null, Tls.Peers.SkipVerification: true }
            && PeerSecurity.RefusalOfListening(node, $"{reachable}", isMember: false) is { } open)
            throw ListenException.Refused(open);
        var names = node.Names;
        return server.Tls is { ClientCertificateRequired: true } ? null : new UsersDemand(
            $"Other machines can reach {reachable}",
            $"set {names[OptionTable.ClientCertAuth]}, or {names[OptionTable.InsecureListen]} if the network is trusted");
    }
}
