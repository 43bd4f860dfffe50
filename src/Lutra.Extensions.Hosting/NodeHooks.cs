namespace Lutra.Extensions.Hosting;

/// <summary>
/// The way to the log queue and the warnings of the host's node. It is a service of its own, because resolving the node starts it.
/// </summary>
internal sealed class NodeHooks
{
    /// <summary>Takes the call of the sink and the length of the line. Null until the node exists.</summary>
    public Action<Action, int>? EnqueueLog { get; set; }

    /// <summary>Returns the faults that the node has found in itself if the given store is that node, and otherwise none.</summary>
    public Func<ILutraClient, IEnumerable<string>> WarningsOf { get; set; } = static _ => [];
}
