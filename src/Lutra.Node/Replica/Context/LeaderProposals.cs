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
    private (Term Term, uint Level) proposed;
    private ulong lastNumber;

    public void Tick()
    {
        if (raft.Role != RoleName.Leader || raft.IsTransferring)
            return;

        // Setting the same level again gives a restored state a time.
        var level = keyspace.FeatureLevel;
        var needsStamp = level >= KeyspaceLimits.StampsFeatureLevel && !keyspace.HasStamps;

        // A new cluster does not wait, so that its first write has a time.
        var isNewCluster = !keyspace.HasStamps && keyspace.Applied.Index.Next == raft.Last.Index;
        if (level < KeyspaceLimits.FeatureLevel && (raft.CommittedInTerm || isNewCluster))
            level = Math.Clamp(levelReadByAll(), level, KeyspaceLimits.FeatureLevel);
        if ((level <= keyspace.FeatureLevel && !needsStamp) || (proposed.Term == raft.Term && proposed.Level >= level))
            return;
        CoveragePoints.FeatureLevelProposed.Hit();
        proposed = (raft.Term, level);
        Propose(new SetFeatureLevelCommand(level));
    }

    /// <summary>
    /// Appends a command without a waiting client; false if this node cannot append now, or if some member may be unable to read it.
    /// </summary>
    public bool Propose(Command command)
    {
        if (CommandTraits.Of(command).Feature.Level > Math.Max(keyspace.FeatureLevel, Feature.Basic.Level))
            return false;

        // Numbers count down from the maximum, so that they never match a client's.
        var envelope = new CommandEnvelope(new ProposalId(origin, ulong.MaxValue - lastNumber), clock.WallMillis);
        lastNumber++;
        return raft.Propose(CommandCodec.Encode(envelope, command)).Outcome == ProposeOutcome.Appended;
    }
}
