using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Latency;
using Lutra.Node.Replica.Maintenance;
using Lutra.Node.Replica.Replication;
using Lutra.Node.Replica.State;
using Lutra.Raft;

namespace Lutra.Node.Replica.Placement;

/// <summary>
/// Gathers the facts for the <see cref="LeadershipPolicy"/>, and starts the transfers that it decides on. Elections ignore the policy, so
/// it cannot leave a cluster without a leader. Every member keeps the history of its peers, because it may be the next leader. Loop only.
/// </summary>
internal sealed class LeaderPlacement(
    ReplicaContext context, LogReplication replication, StateMachine state, ReplicaMaintenance maintenance, LatencyMonitor latency)
{
    // A peer must be stable for this long. The time doubles whenever it loses leadership or fails to take it.
    private const int StableElectionTimeouts = 5;
    private const int DoublingsMax = 7;
    private const int ForgetElectionTimeouts = 2 * (StableElectionTimeouts << DoublingsMax);
    private const int RetryDoublingsMax = 5;

    // A voter whose disk was late is no successor for a while. A leader with a stuck disk waits longer than that before it steps down.
    private const int LateElectionTimeouts = 2;
    private const int GiveUpElectionTimeouts = LateElectionTimeouts + 1;

    // Followers report what they have applied once per election timeout.
    private const int ApplyLagElectionTimeouts = 3;

    private readonly RaftNode raft = replication.Raft;
    private readonly SortedDictionary<NodeId, History> histories = [];
    private readonly Queue<LogIndex> recentCommits = new();
    private readonly Queue<LogIndex> recentEnds = new();
    private LogIndex previousCommit;
    private NodeId? expectedLeader;
    private Term? handedOverIn;
    private (Impairment? For, int Count, long NextMillis) attempts;

    private long Now => context.Node.Clock.NowMillis;

    private long ElectionMillis => context.Options.ElectionTimeoutMillis;

    private bool IsSettled => raft is { CommittedInTerm: true, Configuration.IsJoint: false } && raft.ConfigurationIndex <= raft.Commit;

    private Impairment? OwnImpairment =>
        replication.Disk.WaitMillis >= ElectionMillis ? Impairment.StuckDisk
        : maintenance.NeedsRepair ? Impairment.BadData
        : !maintenance.Space.HasDiskRoom ? Impairment.FullDisk
        : state.Watchdog.IsStalled ? Impairment.StalledApplier
        : replication.Backlog.IsFull && IsSlow(raft.Id) ? Impairment.SlowDisk
        : null;

    /// <summary>This node is stopping: transfers leadership now, and again if another stopping node passes it here.</summary>
    public void HandOver()
    {
        handedOverIn = raft.Term;
        if (!Transfer(LeadershipPolicy.Replace(Impairment.Stopping, Candidates())))
            raft.TransferLeadership(null);
    }

    public void Lost(NodeId peer) => histories.GetValueOrDefault(peer)?.StableSince = Now;

    public void Tick()
    {
        ObservePeers();
        ObserveAcknowledgements();
        recentCommits.Enqueue(raft.Commit);
        if (recentCommits.Count > ApplyLagElectionTimeouts * context.Options.ElectionTicks)
            recentCommits.Dequeue();
        if (attempts.For != OwnImpairment)
            attempts = (OwnImpairment, 0, 0);
        if (raft is { Role: RoleName.Leader, Configuration.Voters.Count: > 1 })
            Decide();
        previousCommit = raft.Commit;
    }

    private void Decide()
    {
        if (replication.Disk.LeftBehindMillis >= GiveUpElectionTimeouts * ElectionMillis)
        {
            // The others can do without this disk, but no transfer has succeeded. They would follow its heartbeats forever.
            CoveragePoints.StuckDiskEndsLeadership.Hit();
            raft.GiveUpLeadership();
        }
        else if (attempts.For is { } cause && Now >= attempts.NextMillis && CanElect(cause)
            && Transfer(LeadershipPolicy.Replace(cause, Candidates())))
        {
            // Writes wait during each attempt, and the successor may be no better off.
            CoveragePoints.ImpairedLeaderHandsOver.Hit();
            attempts = (cause, attempts.Count + 1, Now + (ElectionMillis << Math.Min(attempts.Count, RetryDoublingsMax)));
        }
        else if (IsSettled && !raft.IsTransferring)
        {
            var position = context.Options.AvoidSlowNodes ? latency.PositionOf(raft.Id) : null;
            if (handedOverIn is null)
                Transfer(LeadershipPolicy.Improve(context.Options.LeaderPriority, position, Candidates()));
            else if (handedOverIn != raft.Term && Candidates().Any())
                HandOver();
        }
    }

    // A stuck disk stores no vote. If too few others can, a transfer would leave the cluster without a leader for reads and leases.
    private bool CanElect(Impairment cause) =>
        cause != Impairment.StuckDisk || Candidates().Count(voter => !voter.IsLate) > raft.Configuration.Voters.Count / 2;

    private void ObservePeers()
    {
        foreach (var removed in histories.Keys.Where(node => raft.Configuration.MemberOf(node) is null).ToArray())
            histories.Remove(removed);
        foreach (var voter in raft.Configuration.Voters)
        {
            if (!histories.ContainsKey(voter))
                histories[voter] = new History { StableSince = Now };
            if (context.Peers.HelloOf(voter) is null)
                Lost(voter);
        }

        if (raft.IsTransferring || raft.Leader is not { } leader || leader == expectedLeader)
            return;
        if (expectedLeader is { } failed && histories.TryGetValue(failed, out var history))
        {
            var isForgotten = Now - history.FailedAt > ForgetElectionTimeouts * ElectionMillis;
            history.Failures = isForgotten ? 1 : Math.Min(history.Failures + 1, DoublingsMax);
            history.StableSince = history.FailedAt = Now;
        }

        expectedLeader = leader;
    }

    private void ObserveAcknowledgements()
    {
        recentEnds.Enqueue(raft.Last.Index);
        var due = recentEnds.Count > context.Options.ElectionTicks / 2 ? recentEnds.Dequeue() : LogIndex.Zero;
        foreach (var follower in raft.Status.Followers.Where(follower => follower.Matched < due))
            histories.GetValueOrDefault(follower.Node)?.LateUntil = Now + (LateElectionTimeouts * ElectionMillis);
    }

    private bool Transfer(Succession? succession)
    {
        if (succession is not var (to, reason) || !raft.TransferLeadership(to))
            return false;
        expectedLeader = to;
        var label = raft.Configuration.MemberOf(to)!.Label;
        context.Node.Log(NodeEventLevel.Information, $"Transferring leadership to node {label}, {reason}.");
        return true;
    }

    private IEnumerable<Candidate> Candidates() =>
        from follower in raft.Status.Followers
        let hello = context.Peers.HelloOf(follower.Node)
        where follower.RecentlyActive && raft.Configuration.Voters.Contains(follower.Node) && hello is { IsStopping: false }
        select new Candidate(follower.Node, hello.LeaderPriority, follower.Matched)
        {
            IsCaughtUp = follower.Matched >= previousCommit,
            IsStable = IsStable(follower.Node),
            IsLate = Now < histories.GetValueOrDefault(follower.Node)?.LateUntil,
            HasRoom = maintenance.Space.HasAnnouncedRoom(follower.Node),
            HasAppliedMore = state.MayHaveAppliedMore(follower.Node),
            IsSlow = IsSlow(follower.Node),
            HasBeenBetter = latency.HasBeenBetter(follower.Node),
            Position = latency.PositionOf(follower.Node),
        };

    private bool IsSlow(NodeId node) => context.Options.AvoidSlowNodes && latency.SlownessOf(node) is not null;

    private bool IsStable(NodeId node) =>
        histories.TryGetValue(node, out var history)
        && Now - history.StableSince >= (StableElectionTimeouts << history.Failures) * ElectionMillis
        && state.MayHaveAppliedBeyond(node, new LogIndex(Math.Max(1, recentCommits.Peek().Value) - 1));

    /// <summary>Times are in milliseconds.</summary>
    private sealed class History
    {
        public long StableSince { get; set; }

        public long LateUntil { get; set; }

        public long FailedAt { get; set; }

        public int Failures { get; set; }
    }
}
