using System.Net;
using System.Net.Sockets;
using Lutra.Node.Platform.Network;
using Lutra.Server.Logging;
using Lutra.Server.Port;
using Lutra.Server.Transport.Sockets;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Transport.Port;

/// <summary>Binds a <see cref="SharedPortListener"/> where peers and clients share an address, and a plain listener elsewhere.</summary>
/// <param name="node">Null if the store is not a node of this process.</param>
/// <param name="tls">Null without TLS.</param>
/// <param name="unreadBytesMax">What a client may send before it is read.</param>
internal sealed class SharedPortTransport(
    IServiceProvider services, LutraServerOptions options, ServerAddresses addresses, LutraNode node, Func<ServerTls?> tls,
    int unreadBytesMax) : IConnectionListenerFactory
{
    private const int Backlog = 512;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (endpoint is not IPEndPoint local || !addresses.IsLate(local))
            return Bind(endpoint);

        // Before a takeover the address stays free for the source, which may only be restarting.
        var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("Lutra.Server");
        return new(new LateListener(
            endpoint, () => node.Lifecycle.Running is { Standing: not null, Following.IsReadOnly: false }, () => Bind(endpoint),
            logger.LateAddress));
    }

    private ValueTask<IConnectionListener> Bind(EndPoint endpoint)
    {
        var listening = Listen(endpoint);
        var memory = services.GetRequiredService<IMemoryPoolFactory<byte>>().Create();
        var detachesPeers = node.Options.PeerSecret is not null || options is { DetachesPeers: true, Tls: null or { Peers: not null } };
        if (!detachesPeers || options.Rest.PeerDoor is not { } accept || endpoint is not IPEndPoint local || !IsForPeers(local))
            return new(new ClientListener(listening, memory, unreadBytesMax));

        var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("Lutra.Server");
        var secret = SecretTls.Of(node.Options);
        var peers = new PeerAcceptor(accept, secret is not null ? secret.Answer : tls() is { } secured ? secured.ForPeer : null, line => logger.TlsStatus(line), options.PeerConnectionsMax)
        {
            AllowsCleartext = options.Tls is null && secret is { AllowsCleartext: true },
            PeerFailed = host => node.Lifecycle.CalledByUnidentified(host),
        };
        return new(new SharedPortListener(listening, peers, memory, unreadBytesMax));
    }

    // Beside TLS, a cleartext address is only for clients.
    private bool IsForPeers(IPEndPoint local) => !addresses.IsForMetrics(local.Address, local.Port)
        && (options.Tls is null || addresses.Clients.Any(listener => listener.AcceptsTls && listener.Covers(local.Address, local.Port)));

    private static Socket Listen(EndPoint endpoint)
    {
        try
        {
            var socket = BoundedSockets.Listen(endpoint);
            socket.Listen(Backlog);
            return socket;
        }
        catch (SocketException fault)
        {
            ListenException.Annotate(fault, endpoint);
            if (fault.SocketErrorCode != SocketError.AddressAlreadyInUse)
                throw;

            // After any other exception Kestrel would go on with one of the two loopback addresses.
            throw new AddressInUseException(fault.Message, fault);
        }
    }
}
