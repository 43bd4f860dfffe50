using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.State;

/// <summary>Tells other members how far this node is behind (<see cref="LagFrame"/>), and keeps their recent reports. Loop only.</summary>
internal sealed class MemberLags(RaftNode raft, PeerConnections peers, LutraNodeOptions options)
{
    private const int ValidElectionTimeouts = 2;

    // A slow member can pace the others, but not stop them.
    private static readonly TimeSpan HoldMax = TimeSpan.FromSeconds(2);

    private readonly List<(NodeId Node, LagFrame Lag, long AtMillis)> reports = [];
    private (Term Term, long AtMillis, LagFrame Lag) sent = (default, 0, new(default, 0, 0));
    private long applyDelayMillis;

    /// <summary>The longest apply delay of any member, including this one. Thread-safe.</summary>
    public TimeSpan ApplyDelay => TimeSpan.FromMilliseconds(Math.Min(Volatile.Read(ref applyDelayMillis), options.RequestTimeoutMillis));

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

    /// <summary>How long an expensive entry keeps the next one waiting after this node has applied it.</summary>
    public static TimeSpan HoldFor(TimeSpan applyDelay) => applyDelay < HoldMax ? applyDelay : HoldMax;

    public bool MayHaveAppliedBeyond(NodeId node, LogIndex index) =>
        reports.Exists(report => report.Node == node && report.Lag.Applied > index);

    public void Receive(NodeId from, LagFrame lag, long nowMillis)
    {
        reports.RemoveAll(report => report.Node == from);
        reports.Add((from, lag, nowMillis));
    }

    public void Tick(long nowMillis, LagFrame own)
    {
        reports.RemoveAll(report => nowMillis - report.AtMillis > (long)ValidElectionTimeouts * options.ElectionTimeoutMillis);
        Volatile.Write(ref applyDelayMillis, reports.Aggregate(own.ApplyDelayMillis, static (most, report) => Math.Max(most, report.Lag.ApplyDelayMillis)));

        // The end of a delay is reported too.
        var concernsAll = sent.Lag.ApplyDelayMillis + own.ApplyDelayMillis > 0;
        var isDue = concernsAll || sent.Lag.RequestDelayMillis + own.RequestDelayMillis > 0
            || sent.Term != raft.Term || nowMillis - sent.AtMillis >= options.ElectionTimeoutMillis;
        if (!isDue)
            return;
        foreach (var member in raft.Configuration.Members)
        {
            if (member.Node is { } node && (concernsAll || node == raft.Leader)
                && peers.HelloOf(node) is not null && peers.Send(node, own))
                sent = (raft.Term, nowMillis, own);
        }
    }
}
