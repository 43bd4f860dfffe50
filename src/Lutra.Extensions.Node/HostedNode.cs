using Lutra.Hosting;
using Lutra.Node;
using Lutra.Node.Api.Audit;
using Lutra.Node.Model.Options;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Node;

/// <summary>
/// The node of a host, and its server. They start when the node is first resolved, at the latest before the host's other services, and stop
/// after those. The host stops if the node fails.
/// </summary>
internal sealed class HostedNode : IHostedLifecycleService, IAsyncDisposable, IDisposable
{
    private readonly IHostApplicationLifetime? lifetime;
    private readonly ILogger logger;
    private readonly Task starting;
    private readonly Lazy<Task> stopping;
    private readonly LutraHost host;
    private readonly ShutdownOvertime overtime = new();
    private Task watching = Task.CompletedTask;
    private volatile NodeFindings? findings;

    /// <param name="lifetime">Null in a service provider without a host.</param>
    public HostedNode(LutraNodeSettings settings, ILoggerFactory logging, IHostApplicationLifetime? lifetime, TimeProvider time)
    {
        this.lifetime = lifetime;
        logger = logging.CreateLogger("Lutra.Node");
        var options = settings.ToOptions() with { Mode = settings.ClientAddress is null ? NodeMode.Embedded : NodeMode.Hosted };
        var audit = logging.CreateLogger(AuditLog.Category);
        host = new LutraHost(
            settings.InMemory ? options.WithLeaseTime(time) : options,
            happened => (happened.IsAudit ? audit : logger).Event(happened));
        lifetime?.ApplicationStopping.Register(() =>
        {
            if (!lifetime.ApplicationStarted.IsCancellationRequested)
                FailureExit.ExpectCancelledStart();
        });
        stopping = new(StopInTimeAsync);

        // The server is a host too, which WebApplicationFactory would take for the application's if it were built in the caller's context.
        using (ExecutionContext.SuppressFlow())
            starting = Task.Run(() => StartNodeAsync(settings, logging));
    }

    public LutraNode Node => host.Node;

    /// <summary>The node's <see cref="NodeFindings.Warnings"/>, and why it refuses its clients.</summary>
    public IEnumerable<string> Warnings => (findings?.Warnings ?? []).Concat(Node.Lifecycle.Users.Refusal is { } refusal ? [refusal] : []);

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        await starting.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (Node.Lifecycle.Stopped.IsFaulted)
            await Node.Stopped.ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        cancellationToken.Register(overtime.Begin);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Throws the failure of a node that stopped by itself, so that the program does not end as if all were well.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        overtime.BeginTurnOfNode();

        // The wait for the majority ends with the node at the latest.
        await overtime.WaitAsync(host.WaitUntilMayStopAsync(CancellationToken.None), ShutdownOvertime.MajorityEnd).ConfigureAwait(false);
        if (cancellationToken.IsCancellationRequested)
            host.DrainMillis = ShutdownOvertime.DrainMillis;
        await stopping.Value.ConfigureAwait(false);
        if (Node.Lifecycle.Stopped.IsFaulted)
            await Node.Lifecycle.Stopped.ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => new(StopAndFlushAsync());

    public void Dispose() => StopAndFlushAsync().GetAwaiter().GetResult();

    // Other services may have logged since the node stopped.
    private async Task StopAndFlushAsync()
    {
        await stopping.Value.ConfigureAwait(false);
        await overtime.WaitAsync(Node.Lifecycle.LogQueue.FlushAsync(), ShutdownOvertime.End).ConfigureAwait(false);
    }

    private async Task StartNodeAsync(LutraNodeSettings settings, ILoggerFactory logging)
    {
        try
        {
            if (settings.InMemory)
                Node.Lifecycle.LogQueue.Add(logger.InMemory);
            var api = Node.Options is { Mode: NodeMode.Hosted, InMemory: false } options
                ? ServerSettings.ToOptions(settings, options, logging)
                : null;
            await host.StartAsync(api, CancellationToken.None).ConfigureAwait(false);
            findings = new NodeFindings(host, logging);
            watching = StopHostOnFailureAsync();
        }
        catch (Exception failure) when (!Node.Lifecycle.IsEnding)
        {
            FailureExit.Register(failure);
            Node.Lifecycle.AbandonStart(failure);
            await host.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The server may have its port already.
            await Node.Stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // It flushes the log.
            throw;
        }
    }

    private async Task StopInTimeAsync()
    {
        var stop = StopNodeAsync();
        await overtime.WaitAsync(stop, ShutdownOvertime.FlushStart).ConfigureAwait(false);
        if (!stop.IsCompleted)
        {
            Node.Lifecycle.Log(new(NodeEventLevel.Warning, "The node is still stopping after ShutdownTimeout. The host may end first."));
            await overtime.WaitAsync(Task.WhenAll(stop, Node.Lifecycle.LogQueue.FlushAsync()), ShutdownOvertime.End).ConfigureAwait(false);
        }

        if (stop.IsCompleted)
            await stop.ConfigureAwait(false);
    }

    private async Task StopNodeAsync()
    {
        await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await using (findings)
            await host.StopAsync().ConfigureAwait(false);
        await watching.ConfigureAwait(false);
        await Node.Lifecycle.LogQueue.FlushAsync().ConfigureAwait(false);
    }

    private async Task StopHostOnFailureAsync()
    {
        try
        {
            await Node.Stopped.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            FailureExit.Register(failure);
            Node.Lifecycle.LogQueue.Add(() => logger.NodeFailed(failure));
            lifetime?.StopApplication();
        }
    }
}
