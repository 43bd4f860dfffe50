using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Latency;

/// <summary>Exchanges measurements with all members, and keeps what has lasted: who is slow, and who should lead. Loop only.</summary>
internal sealed class LatencyMonitor(ReplicaContext context, RaftNode raft, PauseMeter pauses)
{
    private const int IntervalMillis = 500;
    private const int ValidMillis = 3000;
    private const int BetterAfterMillis = 4500;
    private const int SlowAfterMillis = 8000;
    private const int LeaderlessAfterMillis = 3000;

    private readonly LatencyMeter meter = new(context, pauses);
    private readonly SortedDictionary<NodeId, Observed> members = [];
    private readonly LastingCondition leaderless = new(LeaderlessAfterMillis);
    private long dueMillis;
    private volatile bool isDegraded;

    /// <summary>Clients are better served elsewhere, because this node is slow or has no leader. Thread-safe.</summary>
    public bool IsDegraded => isDegraded;

    /// <summary>The other voters that report no long wait for their disks are a majority.</summary>
    public bool OtherDisksRespond { get; private set; }

    public IEnumerable<SlowMember> SlowMembers => members.Keys.Select(SlownessOf).OfType<SlowMember>();

    public SlowMember? SlownessOf(NodeId node) => members.GetValueOrDefault(node) is { Slow.Holds: true } member ? member.Slowness : null;

    public Position? PositionOf(NodeId node) => members.GetValueOrDefault(node)?.Position;

    /// <summary>Whether a member has been clearly better placed than this leader for several seconds.</summary>
    public bool HasBeenBetter(NodeId node) => members.GetValueOrDefault(node) is { Better.Holds: true };

    public void Receive(NodeId from, LatencyFrame report)
    {
        if (raft.Configuration.MemberOf(from) is null)
            return;
        if (!members.TryGetValue(from, out var member))
            members[from] = member = new Observed { Report = report };
        (member.Report, member.ReportedMillis) = (report, context.Node.Clock.NowMillis);
    }

    /// <param name="syncWaitMillis">For how long the log has been waiting for the disk.</param>
    public void Tick(long nowMillis, long syncWaitMillis)
    {
        meter.Tick(nowMillis);
        if (nowMillis < dueMillis)
            return;
        dueMillis = nowMillis + IntervalMillis;
        var own = meter.Measure(raft.Configuration, syncWaitMillis);
        Receive(raft.Id, own);
        foreach (var member in raft.Configuration.Members)
        {
            if (member.Node is { } node && context.Peers.HelloOf(node) is not null)
                context.Peers.Send(node, own);
        }

        foreach (var (node, member) in members.ToArray())
        {
            if (nowMillis - member.ReportedMillis > ValidMillis || raft.Configuration.MemberOf(node) is null)
                members.Remove(node);
        }

        Compare(nowMillis);
        var voters = raft.Configuration.Voters;
        OtherDisksRespond = voters.Count(voter => voter != raft.Id && DiskResponds(voter)) > voters.Count / 2;
        leaderless.Observe(raft.Leader is null, nowMillis);
        isDegraded = context.Options.AvoidSlowNodes && (SlownessOf(raft.Id) is not null || (leaderless.Holds && raft.Leader is null));
    }

    private void Compare(long nowMillis)
    {
        var table = new LatencyTable(raft.Configuration.Voters, members.ToDictionary(one => one.Key, one => one.Value.Report));
        var leader = raft.Role == RoleName.Leader ? table.PositionOf(raft.Id) : null;
        foreach (var (node, member) in members)
        {
            member.Position = leader is null ? null : table.PositionOf(node);
            member.Better.Observe(member.Position?.IsClearlyBetterThan(leader!) == true, nowMillis);

            var slowness = table.Diagnose(node, raft.Configuration.MemberOf(node)!.Label);
            if (slowness is { Cause: SlowMember.Link } && MayBeRemote(node))
                slowness = null;
            member.Slow.Observe(slowness is not null, nowMillis);
            member.Slowness = slowness ?? member.Slowness;
        }
    }

    private bool DiskResponds(NodeId node) =>
        members.TryGetValue(node, out var member) && (member.Report.SyncMillis ?? 0) < context.Options.ElectionTimeoutMillis;

    // A negative priority is how an operator marks a member at a distant site.
    private bool MayBeRemote(NodeId node) => (node == raft.Id ? context.Peers.Own : context.Peers.HelloOf(node)) is { LeaderPriority: < 0 };

    private sealed class Observed
    {
        public required LatencyFrame Report { get; set; }

        public long ReportedMillis { get; set; }

        /// <summary>Known only while this node leads.</summary>
        public Position? Position { get; set; }

        public SlowMember? Slowness { get; set; }

        public LastingCondition Slow { get; } = new(SlowAfterMillis);

        public LastingCondition Better { get; } = new(BetterAfterMillis);
    }
}
