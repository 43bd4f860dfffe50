using Lutra.Raft;

namespace Lutra.Node.Replica.Context;

/// <summary>This node's data differs from that of the majority, although its files are undamaged.</summary>
/// <param name="SeenAt">The log index at which the difference was found. An older state of another member may contain its cause as well.</param>
/// <param name="Others">Other members whose data differs.</param>
internal sealed record DifferentData(LogIndex SeenAt, IReadOnlyList<NodeId> Others)
{
    /// <summary>The term of that entry; null if it was truncated. The log on disk may still have an uncommitted one in its place.</summary>
    public Term? Term { get; init; }
}
