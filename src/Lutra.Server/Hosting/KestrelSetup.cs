using System.Net.Sockets;
using Lutra.Node.Admission;
using Lutra.Server.Calls;
using Lutra.Server.Etcd;
using Lutra.Server.Port;
using Lutra.Server.Transport.Http2;
using Lutra.Server.Transport.Port;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Hosting;

/// <summary>Configures Kestrel: one address for HTTP/1.1, HTTP/2 and TLS, and the limits.</summary>
internal static class KestrelSetup
{
    // A key of 64 KiB with every byte as %XX, and room for the rest of the line.
    private const int RequestLineSizeBytesMax = 256 * 1024;
    private const int HeadersSizeBytesMax = RequestLineSizeBytesMax + (32 * 1024);

    // etcd's clients put all watches on one connection, some of them each on its own stream.
    private const int Http2StreamsMax = 20_000;

    public static ConnectionLimits LimitsFor(EtcdFaceOptions etcd, ClientAccounts accounts) => new()
    {
        StreamsMax = (int)Math.Min(Http2StreamsMax + ConnectionLimits.ShortCallStreams, accounts.Limits.StreamsMax),
        StreamWindowBytes = accounts.Limits.StreamWindowBytes,
        HeadersSizeBytesMax = HeadersSizeBytesMax,
        IdleTimeout = new KestrelServerLimits().KeepAliveTimeout,
        PingInterval = etcd.KeepAliveInterval,
        PingTimeout = etcd.KeepAliveTimeout,
    };

    public static void Apply(
        KestrelServerOptions kestrel, ServerAddresses addresses, LutraServerOptions options, ConnectionAccounts accounts, int connectionsMax, ConnectionDelegate serveHttp2, ServerTls? tls, ILogger logger)
    {
        kestrel.AddServerHeader = false;
        var limits = kestrel.Limits;
        limits.MaxRequestLineSize = RequestLineSizeBytesMax;
        limits.MaxRequestHeadersTotalSize = HeadersSizeBytesMax;
        limits.MaxConcurrentUpgradedConnections = options.PeerConnectionsMax;

        // The API limits bodies itself, with a better error.
        limits.MaxRequestBodySize = null;

        var clients = kestrel.ApplicationServices.GetRequiredService<ServerDrain>().Connections;
        serveHttp2 = clients.UseHttp2(serveHttp2, options.NodeStarted);
        var splitter = new ProtocolSplitter(serveHttp2, options.ClassifyTimeout, options.UnclassifiedMax, options.Rest.Time, logger);
        var memory = options.ProcessBytesMax is { } limitBytes ? new ConnectionMemory(limitBytes, options.Rest.Time, GC.GetTotalPauseDuration) : null;
        var limit = new ConnectionGate(connectionsMax, memory, options.Rest.Time, logger);
        foreach (var listener in addresses.Clients)
            Listen(kestrel, listener.Address, listen => ServeClients(listen, listener.AcceptsTls, listener.AcceptsCleartext));
        foreach (var socket in options.Sockets)
            kestrel.Listen(new UnixDomainSocketEndPoint(socket.Address), listen => ServeClients(listen, socket.IsTls, !socket.IsTls));
        foreach (var listener in addresses.Metrics)
            Listen(kestrel, listener.Address, listen => ServeMetrics(listen, listener));

        void ServeClients(ListenOptions listen, bool acceptsTls, bool acceptsCleartext)
        {
            // Kestrel builds the pipeline from its end, so this is set before the splitter is added.
            ConnectionDelegate? serveHttp1 = null;
            listen.Protocols = acceptsTls ? HttpProtocols.Http1AndHttp2 : HttpProtocols.Http1;
            ((IConnectionBuilder)listen).Use(clients.Use).Use(accounts.Use).Use(limit.Use)
                .Use(next => splitter.Use(acceptsTls ? next : null, acceptsCleartext ? serveHttp1 : null));
            if (acceptsTls)
                UseTls(listen);
            ((IConnectionBuilder)listen).Use(next =>
            {
                serveHttp1 = next;
                return connection => HasChosenHttp2(connection) ? serveHttp2(connection) : next(connection);
            });
        }

        void ServeMetrics(ListenOptions listen, ServerListener listener)
        {
            listen.Protocols = HttpProtocols.Http1;
            ((IConnectionBuilder)listen).Use(MetricsConnection.Use);
            if (listener.AcceptsTls)
                UseTls(listen);
        }

        void UseTls(ListenOptions listen) => listen.UseHttps(
            new TlsHandshakeCallbackOptions { OnConnection = tls!.OnConnection, HandshakeTimeout = options.ClassifyTimeout })
            .Use(tls.CloseWhenUntrusted);
    }

    private static bool HasChosenHttp2(ConnectionContext connection) =>
        connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol.Span.SequenceEqual("h2"u8) == true;

    private static void Listen(KestrelServerOptions kestrel, ListenAddress address, Action<ListenOptions> serve)
    {
        if (address.Ip is { } ip)
            kestrel.Listen(ip, address.Port, serve);
        else if (address.Port == 0)
            kestrel.Listen(System.Net.IPAddress.Loopback, 0, serve);
        else
            kestrel.ListenLocalhost(address.Port, serve);
    }
}
