using Lutra.Node.Model.Reports;
using Lutra.Node.Peers;

namespace Lutra.Node.Replica.Context;

/// <summary>The environment that the parts of a replica share.</summary>
/// <param name="OnLoop">Runs an action in the next step of the loop. Thread-safe.</param>
/// <param name="OnLoopNow">
/// Like <paramref name="OnLoop"/>, but an idle loop steps on the calling thread, which must hold no lock. This saves waking a thread.
/// </param>
internal sealed record ReplicaContext(
    NodeContext Node, LutraNodeOptions Options, ReplicaIdentity Identity, PeerConnections Peers, NodeMetrics Metrics, Action<Action> OnLoop,
    Action<Action> OnLoopNow);
