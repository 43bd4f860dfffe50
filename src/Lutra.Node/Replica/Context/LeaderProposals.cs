using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Raft;

namespace Lutra.Node.Replica.Context;

/// <summary>
/// Commands that a leader proposes by itself. Once an entry of its term is committed, it raises the feature level of the log to what all
/// members can read. Never forwarded to another leader. Loop only.
/// </summary>
/// <param name="levelReadByAll">The highest feature level that all members can read.</param>
internal sealed class LeaderProposals(RaftNode raft, KeyspaceStore keyspace, Func<uint> levelReadByAll, ulong origin, NodeClock clock)
{
    // False for a restored state, which has revisions before it has a level.
    private readonly bool beganEmpty = keyspace.Revision.Value == 1;

    // This node has led the cluster before it had a level or a write. It stays true, because an absent member delays the highest level.
    private bool sawCreation;
    private (Term Term, uint Level) proposed;
    private ulong lastNumber;

    /// <summary>The cluster's id says that it has had the default limits of history since its creation.</summary>
    public bool IsMarked { get; init; }

    /// <summary>A new cluster gets the default limits of history.</summary>
    public bool LimitsNewCluster { get; init; }

    public void Tick()
    {
        if (raft.Role != RoleName.Leader || raft.IsTransferring)
            return;

        // Setting the same level again gives a restored state a time.
        var level = keyspace.FeatureLevel;
        var needsStamp = level >= KeyspaceLimits.StampsFeatureLevel && !keyspace.HasStamps;

        // Until the entries of earlier terms are applied, an old cluster may look like a new one. A new one does not wait for its own
        // first entry, so that its first write has a time.
        if (keyspace.Applied.Term == raft.Term || (!keyspace.HasStamps && keyspace.Applied.Index.Next == raft.Last.Index))
        {
            sawCreation |= keyspace.Revision.Value == 1 || (level == 0 && beganEmpty);
            if (level < KeyspaceLimits.FeatureLevel)
                level = Math.Clamp(levelReadByAll(), level, KeyspaceLimits.FeatureLevel);
        }

        if ((level <= keyspace.FeatureLevel && !needsStamp) || (proposed.Term == raft.Term && proposed.Level >= level))
            return;
        CoveragePoints.FeatureLevelProposed.Hit();
        proposed = (raft.Term, level);
        var isRise = keyspace.FeatureLevel < Feature.History.Level && level >= Feature.History.Level;
        raft.Propose(Encode(new SetFeatureLevelCommand(level) { WithDefaultLimits = isRise && GetsDefaultLimits() }, Caller.Nobody));
    }

    /// <summary>
    /// Appends a command without a waiting client; false if this node cannot append now, or if some member may be unable to read it.
    /// </summary>
    public bool Propose(Command command) =>
        CommandTraits.Of(command).Feature.Level <= Math.Max(keyspace.FeatureLevel, Feature.Basic.Level)
        && raft.Propose(Encode(command, Caller.Nobody)).Outcome == ProposeOutcome.Appended;

    /// <summary>Encodes a command for which no client waits. Numbers count down from the maximum, and so never match a client's.</summary>
    public byte[] Encode(Command command, Caller caller)
    {
        var proposal = new ProposalId(origin, ulong.MaxValue - lastNumber++);
        return CommandCodec.Encode(new CommandEnvelope(proposal, clock.WallMillis, Caller: caller), command);
    }

    /// <summary>The cluster has had the defaults so far, or is new and so has no older history to protect.</summary>
    private bool GetsDefaultLimits() => (IsMarked && keyspace.Following is null) || (sawCreation && LimitsNewCluster);
}
