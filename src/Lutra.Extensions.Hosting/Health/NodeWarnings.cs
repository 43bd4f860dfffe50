namespace Lutra.Extensions.Hosting.Health;

/// <summary>The way from the host's node to its health check. It is a service of its own, because resolving the node starts it.</summary>
internal sealed class NodeWarnings
{
    /// <summary>Returns the faults that the node has found in itself if the given store is that node, and otherwise none.</summary>
    public Func<ILutraClient, IEnumerable<string>> Of { get; set; } = static _ => [];
}
