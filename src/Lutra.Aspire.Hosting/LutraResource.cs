using Lutra.Aspire.Hosting;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Lutra cluster. Each node is a resource of its own, named after the cluster: <c>store-1</c>, <c>store-2</c>.</summary>
public sealed class LutraResource : Resource, IResourceWithConnectionString
{
    internal LutraResource(string name, int? firstPort)
        : base(name) => FirstPort = firstPort;

    /// <summary>The nodes' addresses, as <c>host:port,host:port</c>.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        DeployedEndpoints is { } deployed ? ReferenceExpression.Create($"{deployed}") : JoinAddresses(_ => "");

    internal int? FirstPort { get; }

    internal List<NodeResource> Nodes { get; } = [];

    internal DataDirectory Data { get; } = new();

    /// <summary>Options of <c>lutra serve</c>. The defaults keep a development cluster small on disk.</summary>
    internal Dictionary<string, string> Options { get; } = new() { ["auto-compaction-retention"] = "1h", ["segment-size"] = "8MiB" };

    /// <summary>Stands in for the nodes when the application is published.</summary>
    internal ParameterResource? DeployedEndpoints { get; set; }

    internal ReferenceExpression Peers => JoinAddresses(node => $"{node.Id}=");

    private ReferenceExpression JoinAddresses(Func<NodeResource, string> prefix)
    {
        var list = new ReferenceExpressionBuilder();
        foreach (var node in Nodes)
            list.Append($"{(node == Nodes[0] ? "" : ",")}{prefix(node)}{node.Address}");
        return list.Build();
    }
}
