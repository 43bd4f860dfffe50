using Lutra.Node.Api.Host;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Diagnostics;
using Lutra.Server.Doctor;
using Lutra.Server.Etcd;
using Lutra.Server.Etcd.Gateway;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Hosting;
using Lutra.Server.Logging;
using Lutra.Server.Options;
using Lutra.Server.Port;
using Lutra.Server.Rest;
using Lutra.Server.Rest.Peers;
using Lutra.Server.Transport.Http2.AspNet;
using Lutra.Server.Transport.Port;
using Lutra.Server.Transport.Tls;
using Lutra.Server.WebConsole;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Server;

/// <summary>
/// Serves a node on one address: REST over HTTP/1.1 and HTTP/2, etcd's v3 API over gRPC, and the streams of peers. The caller owns the
/// node and disposes of it after the server has stopped.
/// </summary>
public sealed class LutraServer : IAsyncDisposable
{
    // When the node stops too: how much longer than the clients it may take, so that the shutdown takes less than 5 seconds.
    private const int NodeStopMillis = 500;

    // The time to send the errors of requests that the stopping node has ended.
    private const int LastResponsesMillis = 300;

    private readonly WebApplication application;
    private readonly ServerDrain drain;
    private readonly TimeSpan stopTimeout;
    private readonly ILogger logger;
    private readonly LogQueue logQueue;

    private LutraServer(WebApplication application, ServerDrain drain, TimeSpan stopTimeout, ILogger logger, ListenAddress address)
    {
        this.application = application;
        this.drain = drain;
        this.stopTimeout = stopTimeout;
        this.logger = logger;
        logQueue = ((QueuedLogging)application.Services.GetRequiredService<ILoggerFactory>()).Queue;
        Address = address;
        Check = application.Services.GetRequiredService<ClusterReports>().Check;
    }

    /// <summary>The listening address, with the actual port.</summary>
    public ListenAddress Address { get; }

    internal SelfCheck Check { get; }

    internal RouteTable Routes { get; private init; } = RestRoutes.Table;

    /// <summary>
    /// Starts listening. Throws <see cref="ListenException"/> if it cannot or must not listen there, <see cref="FormatException"/> for an
    /// invalid address, and <see cref="ArgumentException"/> for an option out of range.
    /// </summary>
    public static async Task<LutraServer> StartAsync(
        LutraNode node, LutraServerOptions options, CancellationToken cancellationToken = default)
    {
        options = options with { Rest = options.Rest.For(node.Options), Etcd = options.Etcd.For(node.Options) };
        var names = node.Options.Names;
        var addresses = ServerAddresses.Of(options, names);
        var address = addresses.First;
        var demand = Exposure.Check(addresses.Reachable, options, node.Options) ?? options.Auth.Demand;

        // By default the host would read settings files from the current folder and watch it, which is often the data folder.
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { Args = ["--hostBuilder:reloadConfigOnChange=false"] });
        builder.Configuration.Sources.Clear();
        SetUpLogging(builder, options, node);
        if (options.Tls is not null)
            builder.WebHost.UseKestrelHttpsConfiguration();
        AspNetServer.Register(builder.Services);
        var connectionsMax = options.EffectiveConnectionsMax;
        ServerTls? serverTls = null;
        var accounts = new ConnectionAccounts(node);
        var unreadBytesMax = (int)node.Clients.Limits.ReadBufferBytes;
        builder.Services.AddSingleton(services => new BoundedSockets(
            new SharedPortTransport(services, options, addresses, node, () => serverTls, unreadBytesMax),
            connectionsMax + OpenFileLimit.RefusedMax));
        builder.Services.AddSingleton<IConnectionListenerFactory>(static services => services.GetRequiredService<BoundedSockets>());
        builder.Services.AddSingleton(services =>
            new ServerDrain(services.GetRequiredService<BoundedSockets>(), addresses, services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping));
        var hosts = new HostCheck(options.AllowedHosts, node.Options);
        builder.Services.AddSingleton<IHostLifetime, SilentLifetime>();
        builder.Services.AddSingleton(services => new ClusterReports(
            node, options, () => serverTls?.Credentials, services.GetRequiredService<ILoggerFactory>().CreateLogger("Lutra.Node")));
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = options.StopTimeout);
        Http2Server? http2 = null;
        builder.WebHost.ConfigureKestrel((_, kestrel) =>
        {
            var logger = kestrel.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("Lutra.Server");
            serverTls = options.Tls is { } given ? new ServerTls(given, names, options.Rest.Time, line => logger.TlsStatus(line)) : null;
            node.Lifecycle.ClientTls = serverTls?.Credentials ?? node.Lifecycle.ClientTls;
            KestrelSetup.Apply(kestrel, addresses, options, accounts, connectionsMax, connection => http2!.ServeAsync(connection), serverTls, logger);
        });

        var application = builder.Build();
        try
        {
            var logger = application.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Lutra.Server");
            var authenticator = new Authenticator(options.Auth);
            application.Lifetime.ApplicationStopped.Register(authenticator.Dispose);
            if (demand is not null && node is { HasCaughtUp: true, Auth.IsEnabled: false })
                throw ListenException.Refused(demand.Refusal(node.Options));
            if (demand is not null)
                authenticator.Require(node, demand);
            var drain = application.Services.GetRequiredService<ServerDrain>();
            AccessRecords.Attach(node, application.Services.GetRequiredService<ILoggerFactory>(), application.Lifetime.ApplicationStopped);
            var slowRequests = new SlowRequestLog(logger, options.Etcd.Time, node.Options);
            var hasTls = addresses.Clients is [{ AcceptsTls: true }, ..];
            var etcd = new EtcdApi(node, authenticator, options.Etcd, hasTls, drain.EndingStreams)
            {
                Draining = drain.Draining,
                SlowRequests = slowRequests,
            };
            var reports = application.Services.GetRequiredService<ClusterReports>();
            var lab = options.LabDirectory is { } folder ? new LabFiles(folder) : null;
            var console = options.Console
                ? new ConsoleRoutes(node, new ConsoleAccess(addresses, node, options.InsecureListen), reports, lab)
                : null;
            var pipeline = (AspNetServer)application.Services.GetRequiredService<IServer>();
            var api = new RestApi(node, authenticator, options.Rest, logger, drain.EndingStreams, drain.Draining)
            {
                SlowRequests = slowRequests,
                GrpcCounters = etcd.Counters,
                Peers = new PeerStreamHandler(options.Rest.PeerDoor, logger, application.Lifetime.ApplicationStopping) { Upgraded = drain.Connections.Upgraded },
                ConnectionsMax = connectionsMax,
                Findings = () => reports.Check.Findings,
                Certificates = serverTls?.Credentials,
                RequiresCertificates = options.Tls is { ClientCertificateRequired: true },
            };
            var gateway = new EtcdGateway(etcd, logger);
            var certificates = options.Tls is { } tls ? new CertificateCheck(tls.ClientCertificateRequired, names) : null;
            http2 = new Http2Server(new GrpcServer(etcd, logger), pipeline, KestrelSetup.LimitsFor(options.Etcd, node.Clients), certificates, options.Rest.Time);
            var routes = new RouteTable([.. RestRoutes.All, .. reports.Routes, .. console?.Routes ?? []]);
            application.Run(new RequestRouter(routes, api, gateway, certificates, hosts, drain.Connections).HandleAsync);
            await application.StartAsync(cancellationToken);
            var bound = options.HasOnlySockets ? address : address with { Port = BoundPort(application, address) };
            string[] sockets = [.. options.Sockets.Select(socket => socket.ToString())];
            var listening = string.Join(", ", options.HasOnlySockets ? sockets : sockets.Prepend(bound.ToString()));
            logger.Listening(listening);
            return new LutraServer(application, drain, options.StopTimeout, logger, bound) { Routes = routes };
        }
        catch (Exception failure)
        {
            await application.DisposeAsync();
            if (ListenException.Explain(addresses, failure, names) is { } explained)
                throw explained;
            throw;
        }
    }

    /// <summary>
    /// Refuses new connections, tells clients to leave and lets their requests finish within the stop timeout. Then closes the remaining
    /// connections and those of peers. Idempotent.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        logger.Stopping();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(stopTimeout);
        await drain.RunAsync(null, deadline.Token);
        await application.StopAsync(deadline.Token);
        logger.Stopped();
        await logQueue.FlushAsync();
    }

    /// <summary>Also stops the node: after its clients have left, and while its peers are still connected.</summary>
    /// <param name="drainMillis">How long the clients may take.</param>
    internal async Task StopWithAsync(LutraNode node, long drainMillis)
    {
        logger.Stopping();
        var startedMillis = Environment.TickCount64;
        using var drained = new CancellationTokenSource(TimeSpan.FromMilliseconds(drainMillis));
        await drain.RunAsync(node, drained.Token);
        await node.StopAsync(Math.Max(0, startedMillis + drainMillis + NodeStopMillis - Environment.TickCount64));
        using var closed = new CancellationTokenSource(LastResponsesMillis);
        await application.StopAsync(closed.Token);
        logger.Stopped();
    }

    public async ValueTask DisposeAsync()
    {
        await application.StopAsync();
        await logQueue.FlushAsync();
        await application.DisposeAsync();
    }

    private static void SetUpLogging(WebApplicationBuilder builder, LutraServerOptions options, LutraNode node)
    {
        builder.Logging.ClearProviders();

        // The container disposes only of what it has created.
        var style = options.LogFormat == LogFormat.Json ? LogStyle.Json : LogStyle.Plain;
        if (options.Logging is { } given)
            builder.Services.AddSingleton<ILoggerFactory>(Queued(new PrintableLogging(given)));
        else
            builder.Services.AddSingleton<ILoggerFactory>(_ => Queued(LogOutput.Open(LogLevel.Information, LogOutput.StandardError(style))));

        QueuedLogging Queued(ILoggerFactory logging) => new(logging, node);
    }

    private static int BoundPort(WebApplication application, ListenAddress address)
    {
        if (address.Port != 0)
            return address.Port;
        var bound = application.Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>();
        return bound.Addresses.Select(one => Uri.TryCreate(one, UriKind.Absolute, out var uri) ? uri.Port : 0).First(port => port > 0);
    }
}
