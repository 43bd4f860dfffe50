using Lutra.Keyspace.Model;
using Lutra.Node.Model;
using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>Whether a node belongs to a cluster.</summary>
internal enum FormationStage : byte
{
    /// <summary>No cluster.</summary>
    Fresh = 1,

    /// <summary>Accepted a proposal for a cluster that is not created yet.</summary>
    Drafted = 2,

    /// <summary>Member of a cluster.</summary>
    Begun = 3,

    /// <summary>In an unused cluster of its own, which it gives up if another cluster adds it.</summary>
    Alone = 4,
}

/// <summary>
/// The first frame in each direction on a peer connection. Before it is validated (protocol, cluster name, cluster id, expected node)
/// nothing else is read.
/// </summary>
/// <param name="ProtocolMin">The oldest supported version of the peer protocol.</param>
/// <param name="ProtocolMax">The newest; both ends use the highest common version.</param>
/// <param name="Cluster">Null until the node belongs to a cluster.</param>
/// <param name="Expected">The node that the dialling end wants to reach; null if it only knows the address, and in the answer.</param>
/// <param name="LabelGiven">The id was set by the user.</param>
/// <param name="Boots">How many times this data folder was started. Only goes back if the folder was replaced by an older copy.</param>
/// <param name="Listed">The configured peers, each as host:port or id=host:port.</param>
/// <param name="ConfigurationIndex">
/// The node knows the members up to this log index. If two nodes disagree about a member, the higher index is right.
/// </param>
internal sealed record Hello(
    ushort ProtocolMin, ushort ProtocolMax, string ClusterName, ClusterId? Cluster, NodeId Node, NodeId? Expected, string Label, bool LabelGiven,
    ulong Boots, string PeerAddress, string ClientAddress, FormationStage Stage, IReadOnlyList<string> Listed, LogIndex ConfigurationIndex)
{
    /// <summary>0 if the node started empty, else a number that identifies the state it was restored from.</summary>
    public UInt128 BaseState { get; init; }

    /// <summary>Whether it belongs to <see cref="Cluster"/>.</summary>
    public bool HasBegun => Stage is FormationStage.Begun or FormationStage.Alone;

    /// <summary>Whether a cluster can add it: it has no cluster, or an unused one, and was not restored from a snapshot.</summary>
    public bool CanBeTakenIn => (Stage is FormationStage.Fresh or FormationStage.Alone) && BaseState == 0;

    /// <summary>
    /// A random number of the process. Distinguishes two processes that run copies of one folder with the same boot counter.
    /// </summary>
    public ulong Run { get; init; }

    /// <summary>The highest feature level of log entries that the node can read.</summary>
    public uint FeatureLevel { get; init; } = KeyspaceLimits.FeatureLevel;

    /// <summary>The log at the time the node opened it.</summary>
    public OpenedLog Opened { get; init; }

    /// <inheritdoc cref="LutraNodeOptions.AutoMembership"/>
    internal bool AutoMembership { get; init; }

    /// <summary>The node is shutting down.</summary>
    internal bool IsStopping { get; init; }

    /// <summary>The node will shut down once the others have a majority without it. Until then it is a member like any other.</summary>
    internal bool WantsToStop { get; init; }

    /// <inheritdoc cref="LutraNodeOptions.LeaderPriority"/>
    internal sbyte LeaderPriority { get; init; }

    /// <summary>The cluster that a node without one is meant for; null while it has found none.</summary>
    internal ClusterId? Intended { get; init; }

    /// <summary>What the sender knew about the members when it sent this hello. The receiver checks itself against its own entry.</summary>
    internal IReadOnlyList<MemberEvidence> Evidence { get; init; } = [];

    /// <summary>Set by a node that waits on an older copy of its directory, and in the refusal that answers it.</summary>
    internal DirectorySummary? Summary { get; init; }

    /// <summary>The <see cref="MemberUrls"/> of a node that runs with etcd's options; empty for others.</summary>
    internal string Attributes { get; init; } = "";

    /// <summary>
    /// With etcd's options <see cref="PeerAddress"/> is what the cluster has recorded. If the node's options do not name that, this is the
    /// address that they name; otherwise null.
    /// </summary>
    internal string? ConfiguredAddress { get; init; }

    /// <summary>Where the process runs, as far as it knows.</summary>
    internal string Location => ConfiguredAddress ?? PeerAddress;

    /// <summary>The node has no cluster, and takes a place that was added for it whatever the name of that cluster is.</summary>
    internal bool JoinsUnderAnyName { get; init; }

    internal NodeStart Start => new(Boots, Run);

    /// <summary>Whether a place in <paramref name="cluster"/> may be given to the sender although it has not asked for one.</summary>
    internal bool MayJoin(ClusterId? cluster) => CanBeTakenIn && (Stage == FormationStage.Alone || Intended == cluster);
}

/// <summary>
/// What a node's log contained at its start. Peers compare it with what the node had acknowledged before. Zeros before there is a cluster.
/// </summary>
/// <param name="Term">The durable term; 1 for a new log.</param>
/// <param name="Last">The last entry.</param>
internal readonly record struct OpenedLog(Term Term, LogIndex Last);
