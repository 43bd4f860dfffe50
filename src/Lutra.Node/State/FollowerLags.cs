using Lutra.Node.Peers;
using Lutra.Raft;

namespace Lutra.Node.State;

/// <summary>
/// Tells the leader how far this node has applied and how long its clients' requests are delayed, and keeps the recent reports of others.
/// Loop only.
/// </summary>
internal sealed class FollowerLags(RaftNode raft, PeerConnections peers, LutraNodeOptions options)
{
    private const int ValidElectionTimeouts = 2;

    private readonly List<(NodeId Node, LagFrame Lag, long AtMillis)> reports = [];
    private (Term Term, long AtMillis, long DelayMillis) sent;

    /// <summary>No follower has reported that requests from before this time are still waiting.</summary>
    public long DrainedUntilMillis
    {
        get
        {
            var until = long.MaxValue;
            foreach (var (_, lag, atMillis) in reports)
                until = lag.RequestDelayMillis > 0 ? Math.Min(until, atMillis - lag.RequestDelayMillis) : until;
            return until;
        }
    }

    /// <summary>Also true for a connected member of an earlier release, which does not report.</summary>
    public bool MayHaveAppliedBeyond(NodeId node, LogIndex index) =>
        peers.HelloOf(node) is { ProtocolMax: < PeerProtocol.ReportsLag } || reports.Exists(report => report.Node == node && report.Lag.Applied > index);

    public void Receive(NodeId from, LagFrame lag, long nowMillis)
    {
        reports.RemoveAll(report => report.Node == from);
        reports.Add((from, lag, nowMillis));
    }

    public void Tick(long nowMillis, LogIndex applied, long delayMillis)
    {
        reports.RemoveAll(report => nowMillis - report.AtMillis > (long)ValidElectionTimeouts * options.ElectionTimeoutMillis);
        var isDue = sent.Term != raft.Term || sent.DelayMillis + delayMillis > 0 || nowMillis - sent.AtMillis >= options.ElectionTimeoutMillis;
        if (isDue && raft.Leader is { } leader && peers.HelloOf(leader) is { ProtocolMax: >= PeerProtocol.ReportsLag }
            && peers.Send(leader, new LagFrame(applied, delayMillis)))
            sent = (raft.Term, nowMillis, delayMillis);
    }
}
