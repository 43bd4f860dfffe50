using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>
/// Which commands the members can read. A log entry of a higher feature level stops a node, so the leader raises the level of the log only
/// once all members, learners too, have announced it.
/// </summary>
internal static class FeatureLevels
{
    /// <summary>The lowest level that an admitted node reads, and so also one that is absent.</summary>
    public const uint Oldest = 7;

    /// <summary>The highest level that all members can read.</summary>
    /// <param name="helloOf">The latest hello of a node; null if it is not connected.</param>
    public static uint ReadByAll(Configuration members, Func<NodeId, Hello?> helloOf) =>
        members.Members.Min(member => (member.Node is { } node ? helloOf(node) : null)?.FeatureLevel ?? Oldest);

    /// <summary>The reason to refuse a node that cannot read this node's log, or null.</summary>
    /// <param name="inUse">The feature level of the log.</param>
    public static string? Validate(Hello hello, uint inUse) =>
        hello.FeatureLevel < Oldest ? $"Node {hello.Node} (label {hello.Label}) is too old. {PeerProtocol.UpgradeAdvice}"
        : hello.FeatureLevel < inUse ? $"The cluster uses feature level {inUse}, but node {hello.Node} (label {hello.Label}) supports "
            + $"levels up to {hello.FeatureLevel}: start it with a later release of Lutra."
        : null;
}
