using Lutra.Server.Etcd;
using Lutra.Server.Http2;
using Lutra.Server.Port;
using Lutra.Server.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Hosting;

/// <summary>Configures Kestrel: one address for HTTP/1.1, HTTP/2 and TLS, and the limits.</summary>
internal static class KestrelSetup
{
    // A key of 64 KiB with every byte as %XX, and room for the rest of the line.
    private const int RequestLineSizeBytesMax = 256 * 1024;
    private const int HeadersSizeBytesMax = RequestLineSizeBytesMax + (32 * 1024);

    /// <summary>What a connection may send before its request is read. No memory is reserved for it.</summary>
    public const int UnreadBytesMax = 64 * 1024;

    // With larger windows than Kestrel's default a value of the largest size arrives without a pause.
    private const int Http2WindowSizeBytesMax = 1024 * 1024;

    // With little memory for requests the windows are smaller, so that this many fit when they are full.
    private const int FullWindowsMax = 128;
    private const int FullStreamWindowsMax = 512;

    // etcd's clients put all watches on one connection, some of them each on its own stream.
    private const int Http2StreamsMax = 20_000;

    private static readonly MinDataRate Http1ResponseRate = new(bytesPerSecond: 240, gracePeriod: TimeSpan.FromSeconds(5));

    /// <param name="requestBytesMax">The node's memory for requests.</param>
    public static ConnectionLimits LimitsFor(EtcdFaceOptions etcd, long requestBytesMax) => new()
    {
        StreamsMax = Http2StreamsMax,
        WindowBytes = WindowFor(requestBytesMax / FullWindowsMax),
        StreamWindowBytes = WindowFor(requestBytesMax / FullStreamWindowsMax),
        HeadersSizeBytesMax = HeadersSizeBytesMax,
        IdleTimeout = new KestrelServerLimits().KeepAliveTimeout,
        PingInterval = etcd.KeepAliveInterval,
        PingTimeout = etcd.KeepAliveTimeout,
    };

    public static void Apply(
        KestrelServerOptions kestrel, ServerAddresses addresses, LutraServerOptions options, ConnectionAccounts accounts, int connectionsMax, ConnectionLimits http2, ConnectionDelegate serveHttp2, ServerTls? tls, ILogger logger)
    {
        kestrel.AddServerHeader = false;

        // A proxy may end TLS and pass :scheme https on.
        kestrel.AllowAlternateSchemes = true;
        var limits = kestrel.Limits;
        limits.MaxRequestLineSize = RequestLineSizeBytesMax;
        limits.MaxRequestHeadersTotalSize = HeadersSizeBytesMax;
        limits.MaxConcurrentConnections = connectionsMax;
        limits.MaxConcurrentUpgradedConnections = options.PeerConnectionsMax;
        limits.Http2.MaxRequestHeaderFieldSize = RequestLineSizeBytesMax;
        limits.Http2.MaxStreamsPerConnection = http2.StreamsMax;
        limits.Http2.InitialConnectionWindowSize = http2.WindowBytes;
        limits.Http2.InitialStreamWindowSize = http2.StreamWindowBytes;

        // A slow watch over HTTP/2 must not be disconnected; its next event waits. HTTP/1.1 requests get a rate of their own.
        limits.MinResponseDataRate = null;

        // The API limits bodies itself, with a better error.
        limits.MaxRequestBodySize = null;

        var splitter = new ProtocolSplitter(serveHttp2, tls is not null, options.ClassifyTimeout, options.UnclassifiedMax, options.Rest.Time, logger);
        void Serve(ListenOptions listen)
        {
            listen.Protocols = tls is null ? HttpProtocols.Http1 : HttpProtocols.Http1AndHttp2;
            ((IConnectionBuilder)listen).Use(accounts.Use).Use(splitter.Use);
            if (tls is null)
                return;
            listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = tls.OnConnection, HandshakeTimeout = options.ClassifyTimeout });
            ((IConnectionBuilder)listen).Use(next => connection =>
                connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol.Span.SequenceEqual("h2"u8) == true
                    ? serveHttp2(connection)
                    : next(connection));
        }

        foreach (var address in addresses.Clients)
            Listen(kestrel, address, Serve);
        foreach (var address in addresses.Metrics)
            Listen(kestrel, address, static listen => listen.Protocols = HttpProtocols.Http1);
        kestrel.Listen(new HandoffEndPoint(), static listen => listen.Protocols = HttpProtocols.Http2);
    }

    /// <summary>
    /// Disconnects HTTP/1.1 clients that read too slowly, since the answer stays in memory. HTTP/2 has no such rate per request.
    /// </summary>
    public static void SetResponseRate(HttpContext http)
    {
        if (http.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate && HttpProtocol.IsHttp11(http.Request.Protocol))
            rate.MinDataRate = Http1ResponseRate;
    }

    private static int WindowFor(long shareBytes) => (int)Math.Clamp(shareBytes, UnreadBytesMax, Http2WindowSizeBytesMax);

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
