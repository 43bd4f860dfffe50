using Lutra.Node.Metrics;
using Lutra.Node.Peers;

namespace Lutra.Node.Loop;

/// <summary>The environment that the parts of a replica share.</summary>
/// <param name="Post">Posts to the loop's inbox. Thread-safe.</param>
internal sealed record ReplicaContext(
    NodeContext Node, LutraNodeOptions Options, ReplicaIdentity Identity, PeerConnections Peers, NodeMetrics Metrics, Action<LoopInput> Post)
{
    /// <summary>Runs an action in the next step of the loop. Thread-safe.</summary>
    public void OnLoop(Action action) => Post(new ActionInput(_ => action()));
}
