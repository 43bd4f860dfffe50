using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Lutra.Aspire.Hosting;

/// <summary>One process of <c>lutra serve</c>.</summary>
internal sealed class NodeResource(LutraResource cluster, int id, string workingDirectory) : ExecutableResource($"{cluster.Name}-{id}", "dotnet", workingDirectory)
{
    public const string ConsolePath = "/console";
    public const string ConsoleTitle = "Console";

    private const string EndpointName = "http";

    // Lutra.Aspire.Hosting.targets copies it there.
    private static readonly string ProgramPath = Path.Combine(AppContext.BaseDirectory, "lutra-server", "lutra.dll");

    public int Id => id;

    public EndpointReference Endpoint => new(this, EndpointName);

    public EndpointReferenceExpression Address => Endpoint.Property(EndpointProperty.HostAndPort);

    public static void AddTo(IResourceBuilder<LutraResource> builder)
    {
        var cluster = builder.Resource;
        var node = new NodeResource(cluster, cluster.Nodes.Count + 1, builder.ApplicationBuilder.AppHostDirectory);
        cluster.Nodes.Add(node);
        builder.ApplicationBuilder.AddResource(node)
            .WithParentRelationship(cluster)
            // A proxy would accept connections for a stopped node, and so delay failover.
            .WithHttpEndpoint(cluster.FirstPort + node.Id - 1, name: EndpointName, isProxied: false)
            .WithArgs(node.AddArguments)
            .WithHttpHealthCheck("/readyz")
            .WithUrlForEndpoint(EndpointName, _ => new ResourceUrlAnnotation { Url = ConsolePath, DisplayText = ConsoleTitle });
    }

    private void AddArguments(CommandLineArgsCallbackContext context)
    {
        object[] arguments =
        [
            ProgramPath, "serve", $"--id={id}", $"--cluster={cluster.Name}", $"--dir={cluster.Data.Location}", "--addr", Address, "--peers", cluster.Peers,
            .. cluster.Options.Select(option => $"--{option.Key}={option.Value}"),
        ];
        foreach (var argument in arguments)
            context.Args.Add(argument);
    }
}
