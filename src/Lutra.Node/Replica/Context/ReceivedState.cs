using Lutra.Raft;

namespace Lutra.Node.Replica.Context;

/// <summary>The state of another member, verified and durable in this node's folder, but not in use.</summary>
/// <param name="Files">Newest first.</param>
internal sealed record ReceivedState(LogPosition Position, Configuration Configuration, IReadOnlyList<string> Files);
