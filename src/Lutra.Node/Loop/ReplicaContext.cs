using Lutra.Node.Metrics;
using Lutra.Node.Peers;

namespace Lutra.Node.Loop;

/// <summary>The environment that the parts of a replica share.</summary>
/// <param name="Post">Posts to the loop's inbox. Thread-safe.</param>
/// <param name="OnLoopNow">
/// Like <see cref="OnLoop"/>, but an idle loop steps on the calling thread, which must hold no lock. Saves waking a thread.
/// </param>
internal sealed record ReplicaContext(
    NodeContext Node, LutraNodeOptions Options, ReplicaIdentity Identity, PeerConnections Peers, NodeMetrics Metrics, Action<LoopInput> Post,
    Action<Action> OnLoopNow)
{
    /// <summary>Runs an action in the next step of the loop. Thread-safe.</summary>
    public void OnLoop(Action action) => Post(new ActionInput(_ => action()));
}
