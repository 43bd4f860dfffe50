using Lutra.Hosting.Etcd;
using Lutra.Node;
using Lutra.Node.Api.Host;
using Lutra.Node.Model.Options;
using Lutra.Server;
using Lutra.Server.Doctor;
using Lutra.Server.Port;
using Lutra.Standby;

namespace Lutra.Hosting;

/// <summary>
/// A node, its server, and the tasks that run beside them: what <c>lutra serve</c>, <c>lutra etcd</c> and <c>AddLutraNode</c> start.
/// Without a server it does not need ASP.NET Core.
/// </summary>
internal sealed class LutraHost : IAsyncDisposable
{
    private readonly Action<NodeEvent> log;
    private readonly SourceFollower? follower;
    private readonly AuthBootstrap? bootstrap;
    private readonly CancellationTokenSource ending = new();
    private readonly Lazy<Task> stopping;
    private LutraServer? server;

    // Null until the start has succeeded.
    private Task? background;

    /// <exception cref="ArgumentException">The options break one of the <see cref="HostRules"/>.</exception>
    public LutraHost(LutraNodeOptions options, Action<NodeEvent> sink)
    {
        var errors = HostRules.Errors(options);
        if (errors.Count > 0)
            throw new ArgumentException(string.Join(Environment.NewLine, errors), nameof(options));
        follower = FollowSettings.From(options, errors) is { } source ? new SourceFollower(source) : null;
        Node = LutraNode.Create(options with { Follower = follower }, sink);
        log = Node.Lifecycle.Log;
        var reset = new PasswordReset(Node, log) is { IsRequested: true } requested ? requested : null;
        if (options.Get(OptionTable.InitialRootPassword) is { } password)
            bootstrap = new AuthBootstrap(Node, password, line => log(new(NodeEventLevel.Information, line)), reset);
        else
            reset?.WarnOfMissingPassword();

        // On the thread pool, because callers may block under a synchronization context.
        stopping = new(() => Task.Run(StopOnceAsync));
    }

    public LutraNode Node { get; }

    /// <summary>Where the server listens, with the actual port; null without one.</summary>
    public ListenAddress? Address => server?.Address;

    /// <summary>The check that the server runs on its node; null without a server.</summary>
    public SelfCheck? ServerCheck => server?.Check;

    /// <summary>Called once node and server have started, before the background tasks log anything.</summary>
    public Action? Started { get; set; }

    /// <summary>How long clients and running requests may take when the node stops.</summary>
    public long DrainMillis { get; set; } = NodeHost.DrainMillis;

    /// <summary>Returns before there is a majority.</summary>
    /// <param name="api">Null: there is no server.</param>
    public async Task StartAsync(LutraServerOptions? api, CancellationToken cancellationToken)
    {
        if (Node.Options.Get(OptionTable.LogDir) is { } logFolder)
            LogFolder.Link(Node.Options, logFolder);
        follower?.Prepare(Node, api, log);
        await (api is null ? Node.StartAsync(cancellationToken) : StartWithServerAsync(api, cancellationToken));
        Started?.Invoke();
        background = Task.WhenAll(
            bootstrap?.RunAsync(ending.Token) ?? Task.CompletedTask,
            follower?.RunAsync(Node, log, ending.Token) ?? Task.CompletedTask,
            Node.Options.Mode == NodeMode.Etcd ? EtcdLifecycle.RunAsync(Node, log, ending.Token) : Task.CompletedTask);
    }

    /// <inheritdoc cref="MajorityGuard.WaitAsync"/>
    public Task WaitUntilMayStopAsync(CancellationToken cancellationToken) =>
        Node.Options.Get(OptionTable.KeepMajority) && !Node.Lifecycle.IsEnding
            ? Task.Run(() => MajorityGuard.WaitAsync(Node, log, cancellationToken), CancellationToken.None)
            : Task.CompletedTask;

    /// <summary>Ends the background tasks, lets clients leave, and stops the node. Idempotent. The start must have ended.</summary>
    public Task StopAsync() => stopping.Value;

    public ValueTask DisposeAsync() => new(StopAsync());

    private async Task StartWithServerAsync(LutraServerOptions api, CancellationToken cancellationToken)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = Node.Options;
        api = api with
        {
            Auth = api.Auth with { Bootstrap = bootstrap?.Enabled },
            DetachesPeers = options.IsServedToPeers,
            ProcessBytesMax = options.IsEmbedded ? null : options.MemoryLimitBytes,
            NodeStarted = started.Task,
            Rest = api.Rest with
            {
                PeerDoor = options is { IsServedToPeers: true, ListenForPeers: false } ? Node.AcceptPeerAsync : null,
                ReadinessChecks = bootstrap is null ? [] : [bootstrap.Readiness],
                RequestSizeOption = options.Names[OptionTable.MaxRequestBytes],
            },
        };
        try
        {
            // The server starts first, because a refused start must not leave a new cluster in the directory.
            server = await LutraServer.StartAsync(Node, api, cancellationToken);
            if (Node.Lifecycle.Users.Demand is { } demand && StartsWithoutUsers(options))
                throw ListenException.Refused(demand.Refusal(options));
            await Node.StartAsync(cancellationToken);
            await Node.Lifecycle.WaitForCreationAsync(CancellationToken.None);
        }
        finally
        {
            started.SetResult();
        }
    }

    /// <summary>Whether the node would create an empty cluster of its own, in which nothing enables authentication.</summary>
    private bool StartsWithoutUsers(LutraNodeOptions options) =>
        bootstrap is null && options is { Peers.Count: 0, Join: false, Follower: null or { HasCredentials: false } }
        && StoredNodes.Find(options.Directory, options.Label) is null or { HasCluster: false, IsRestored: false };

    private async Task StopOnceAsync()
    {
        try
        {
            await ending.CancelAsync();
            await (background ?? Task.CompletedTask);
            if (server is not null && background is not null && !Node.Lifecycle.IsEnding)
                await server.StopWithAsync(Node, DrainMillis);
        }
        finally
        {
            if (server is not null)
                await server.DisposeAsync();
            await Node.StopAsync(DrainMillis);
            follower?.Dispose();
            ending.Dispose();
        }
    }
}
