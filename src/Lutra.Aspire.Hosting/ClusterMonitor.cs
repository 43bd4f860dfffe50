using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Lutra.Aspire.Hosting;

/// <summary>Derives the state, the health and the console link of a cluster from its nodes.</summary>
internal sealed class ClusterMonitor(LutraResource cluster, ResourceNotificationService notifications) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var ready = cluster.Nodes.Count(node => SnapshotOf(node)?.HealthStatus == HealthStatus.Healthy);
        var status = ready > cluster.Nodes.Count / 2 ? HealthStatus.Healthy : HealthStatus.Unhealthy;
        return Task.FromResult(new HealthCheckResult(status, $"{ready} of {cluster.Nodes.Count} nodes are ready."));
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await foreach (var change in notifications.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            if (cluster.Nodes.Contains(change.Resource))
                await PublishAsync().ConfigureAwait(false);
        }
    }

    private Task PublishAsync()
    {
        if (cluster.Nodes.Find(node => StateOf(node) == KnownResourceStates.Running) is { } running)
        {
            var console = new UrlSnapshot(null, running.Endpoint.Url + NodeResource.ConsolePath, IsInternal: false) { DisplayProperties = new(NodeResource.ConsoleTitle) };
            return notifications.PublishUpdateAsync(cluster, old => old with { State = KnownResourceStates.Running, Urls = [console] });
        }

        var hasEnded = cluster.Nodes.All(node => KnownResourceStates.TerminalStates.Contains(StateOf(node)));
        return notifications.PublishUpdateAsync(cluster, old => old with { State = hasEnded ? KnownResourceStates.Exited : KnownResourceStates.Starting, Urls = [] });
    }

    private string? StateOf(NodeResource node) => SnapshotOf(node)?.State?.Text;

    private CustomResourceSnapshot? SnapshotOf(NodeResource node) => notifications.TryGetCurrentState(node.Name, out var current) ? current.Snapshot : null;
}
