using Aspire.Hosting.ApplicationModel;
using Lutra.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Adds Lutra clusters to an app host.</summary>
public static class LutraBuilderExtensions
{
    private const int NodesMax = 9;

    /// <summary>
    /// Adds a cluster of one node that runs as a local process and starts empty. A published application has no nodes, and takes the
    /// connection string from the parameter <c>NAME-endpoints</c>.
    /// </summary>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port of the first node; the others take the following ones. Null: free ports.</param>
    public static IResourceBuilder<LutraResource> AddLutra(this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        var cluster = new LutraResource(name, port);
        var added = builder.AddResource(cluster);
        if (builder.ExecutionContext.IsPublishMode)
        {
            cluster.DeployedEndpoints = builder.AddParameter($"{name}-endpoints").Resource;
            return added;
        }

        // The container disposes of what it has resolved, after the nodes were stopped.
        builder.Services.AddKeyedSingleton(cluster, (_, _) => cluster.Data);
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            start.Services.GetRequiredKeyedService<DataDirectory>(cluster).CheckNodeCount(cluster.Nodes.Count);
            return Task.CompletedTask;
        });

        var majority = new HealthCheckRegistration($"{name}_majority", Monitor, failureStatus: null, tags: null);
        builder.Services.AddHealthChecks().Add(majority);
        return added
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "Lutra", State = KnownResourceStates.Starting, Properties = [] })
            .WithIconName("DatabaseMultiple")
            .WithHealthCheck(majority.Name)
            .OnInitializeResource((_, initialize, stop) => Monitor(initialize.Services).RunAsync(stop))
            .WithNodes(1);

        ClusterMonitor Monitor(IServiceProvider services) => new(cluster, services.GetRequiredService<ResourceNotificationService>());
    }

    /// <summary>Raises the number of nodes to <paramref name="count"/>, at most 9. Three survive the failure of one.</summary>
    public static IResourceBuilder<LutraResource> WithNodes(this IResourceBuilder<LutraResource> builder, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, Math.Max(1, builder.Resource.Nodes.Count));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, NodesMax);
        while (builder.ApplicationBuilder.ExecutionContext.IsRunMode && builder.Resource.Nodes.Count < count)
            NodeResource.AddTo(builder);
        return builder;
    }

    /// <summary>Keeps the data between runs. The number of nodes must then stay the same.</summary>
    /// <param name="path">Absolute, or relative to the app host's project.</param>
    public static IResourceBuilder<LutraResource> WithDataDirectory(this IResourceBuilder<LutraResource> builder, string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Resource.Data.Persistent = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Sets an option of <c>lutra serve</c> on every node, such as <c>WithOption("quota", "1GiB")</c>.</summary>
    public static IResourceBuilder<LutraResource> WithOption(this IResourceBuilder<LutraResource> builder, string name, string value)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(value);
        builder.Resource.Options[name.TrimStart('-')] = value;
        return builder;
    }
}
