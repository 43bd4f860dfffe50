using Lutra.Keyspace;
using Lutra.Node.Apply;
using Lutra.Node.Auth;
using Lutra.Node.Comparison;
using Lutra.Node.Leases;
using Lutra.Node.Members;
using Lutra.Node.Metrics;
using Lutra.Node.Peers;
using Lutra.Node.Repair;
using Lutra.Node.Requests;
using Lutra.Node.Transfer;
using Lutra.Node.Watches;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Measures;
using Lutra.Storage.Tables;

namespace Lutra.Node.Loop;

/// <summary>
/// One member's copy of the replicated state. Feeds the Raft core with ticks, messages and completed disk writes, and carries out its
/// output: entries go to the log, committed ones to the applier, messages to the peers. Loop only; work finished by other threads comes
/// back through the loop's inbox.
/// </summary>
internal sealed class Replica : IDisposable
{
    private const int HandOverTimeouts = 3;

    private readonly NodeContext context;
    private readonly LutraNodeOptions options;
    private readonly PeerConnections peers;
    private readonly FormationDriver formation;
    private readonly NodeMetrics metrics;
    private readonly Action<LoopInput> post;
    private readonly ReplicaStorage storage;
    private readonly ReplicaStatus status;
    private readonly PendingWrites pending = new();
    private readonly Applier applier;
    private readonly LogReader logReader;
    private readonly SpaceMonitor space;
    private readonly StuckDiskDetector stuckDisk;
    private readonly Scrubbing scrubbing;
    private readonly HashStage hashing;
    private readonly DataComparison comparison;
    private readonly ComparisonAnswers comparisonAnswers;
    private readonly LeaderTasks leaderTasks;
    private readonly ReplicaRequests requests;
    private readonly Transfers transfers;
    private readonly CommitTimer commitTimer;
    private bool isUnderRepair;
    private int handOversLeft = 3;
    private DifferentData? different;
    private long leadsUntilMillis;

    /// <param name="post">Posts to the loop's inbox.</param>
    /// <param name="repair">Has a damaged table replaced; false if nobody can.</param>
    public Replica(
        NodeContext context, LutraNodeOptions options, ReplicaIdentity identity, PeerConnections peers, FormationDriver formation, NodeMetrics metrics,
        Action<LoopInput> post, Func<DamagedFileException, bool> repair)
    {
        (this.context, this.options, this.peers, this.formation, this.metrics, this.post) = (context, options, peers, formation, metrics, post);
        var tuning = options.Tuning;
        Cluster = identity.Cluster;
        storage = new ReplicaStorage(
            context, options, identity, metrics.Log,
            new TableEvents(Flushed, () => context.Scheduler.Ready(applier!), context.Failed, OutOfSpace) { Damaged = damage => Damaged(damage, repair) },
            new LogEvents(HardStatePersisted, LogPersisted, context.Failed, LogStartMoved));
        Raft = new RaftNode(identity.Node, tuning.RaftOf(options), storage.Recovered, context.Random);
        status = new ReplicaStatus(Raft, Cluster, context.Clock);

        Tokens = new SimpleTokens(() => context.Clock.NowMillis, options.TokenTtlSeconds * 1000L);
        Watches = new WatchHub(Keyspace, context.Scheduler, options.WatchesMax, tuning.WatchQueueBytesMax, tuning.WatchesUnsortedMax);
        var configurations = new ConfigurationHistory(Keyspace.Applied.Index, Keyspace.Configuration);
        applier = new Applier(
            Keyspace, storage.Tables, pending, identity.Origin, metrics,
            new ApplierEvents(context.Scheduler.Ready, Applied, Watches.Published, LeasesChanged, Tokens.Applied, configurations.Add, StateInstalled));
        logReader = new LogReader(Log, context.Scheduler, (follower, first, entries) => Post(() => Raft.EntriesFetched(follower, first, entries)));

        var disk = new DiskSpace(Log, storage.Tables, context.Files, options.SegmentSizeBytes);
        space = new SpaceMonitor(Raft, disk, new Quota(options.QuotaBytes, storage.Tables, Keyspace), peers);
        stuckDisk = new StuckDiskDetector(Raft, options, context.Files.Location, () => Log.IsFull, context.Failed);
        scrubbing = new Scrubbing(storage.Tables, new LogScrubber(Log, context.Scheduler, LogDamaged), context.Clock, tuning, options.HeartbeatIntervalMillis);
        hashing = new HashStage(Keyspace, context.Scheduler);
        comparison = new DataComparison(context, Raft, peers, hashing, tuning, options.HeartbeatIntervalMillis, post, Differs);
        comparisonAnswers = new ComparisonAnswers(Raft, peers, hashing, post, Differs);
        leaderTasks = new LeaderTasks(context, Raft, Keyspace, peers, options, metrics, identity.Origin, () => formation.Hello);
        requests = new ReplicaRequests(Raft, space, leaderTasks, peers, pending, context.Clock, options, identity.Origin);
        transfers = new Transfers(context, Raft, storage, applier, requests, configurations, peers, post, tuning.TransferChunkBytes);
        commitTimer = new CommitTimer(metrics);
        requests.Applied(Keyspace.Applied.Index);
    }

    public ClusterId Cluster { get; }

    public RaftNode Raft { get; }

    public ReplicatedLog Log => storage.Log;

    public KeyspaceStore Keyspace => storage.Keyspace;

    public WatchHub Watches { get; }

    /// <summary>Thread-safe.</summary>
    public SimpleTokens Tokens { get; }

    /// <inheritdoc cref="ReplicaStorage.IsUnused"/>
    public bool IsUnused => storage.IsUnused;

    /// <inheritdoc cref="ReplicaStorage.OpenedAt"/>
    public LogPosition OpenedAt => storage.OpenedAt;

    /// <inheritdoc cref="ReplicaStorage.ReplayedBytes"/>
    public long ReplayedBytes => storage.ReplayedBytes;

    /// <inheritdoc cref="ReplicaStorage.IsAuthStateBehind"/>
    public bool IsAuthStateBehind => storage.IsAuthStateBehind;

    /// <inheritdoc cref="ReplicaStatus.Standing"/>
    public NodeStanding? Standing => status.Standing;

    /// <inheritdoc cref="ReplicaStatus.LeaderElsewhere"/>
    public LeaderHint? LeaderElsewhere => status.LeaderElsewhere;

    public int PendingWrites => pending.Count;

    public bool HasRoom => space.HasRoom;

    /// <inheritdoc cref="SpaceMonitor.Problem"/>
    public string? SpaceProblem => space.Problem;

    public bool IsQuotaReached => space.IsQuotaReached;

    /// <summary>Committed entries that wait to be applied. Thread-safe, like the next member.</summary>
    public long ApplyBacklogBytes => applier.BacklogBytes;

    public TableStore Tables => storage.Tables;

    public TableSizes TableSizes => storage.Tables.Sizes;

    /// <summary>When a full round of the scrubber last ended; null: none since the start. Thread-safe, like the next member.</summary>
    public DateTimeOffset? LastScrub => scrubbing.LastWallMillis is > 0 and var millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;

    /// <summary>What the scrubber has read since then.</summary>
    public long ScrubbedBytes => storage.Tables.ScrubProgress.ReadBytes;

    /// <summary>When this node last compared all data with the other members as their leader; null: not since the start. Thread-safe.</summary>
    public DateTimeOffset? LastComparison => comparison.LastWallMillis is > 0 and var millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;

    /// <inheritdoc cref="DataComparison.Undecided"/>
    public IReadOnlyList<string> DifferentMembers => comparison.Undecided;

    /// <summary>
    /// Whether damaged tables can be replaced: another member has the data, or the log still has everything. Thread-safe.
    /// </summary>
    public bool CanBeRepaired => Keyspace.Configuration.Members.Length > 1 || Log.Start == LogPosition.Zero;

    /// <summary>The tables contain the log up to here.</summary>
    public LogIndex TablesContain => storage.Tables.Durable.Index;

    /// <summary>
    /// A state is being fetched to replace the tables. Until then the log keeps everything after them, and another member leads if it can.
    /// </summary>
    public void BeginRepair() => isUnderRepair = true;

    public void Submit(ClientWrite write) => requests.Submit(write);

    public void Submit(ClientRead read) => requests.Submit(read);

    public void Submit(ClientLeaseRequest request) => requests.Submit(request);

    public void Submit(ClientMemberChange change) => requests.Submit(change);

    public void Tick(long nowMillis)
    {
        Raft.Tick();
        requests.Tick(nowMillis);
        transfers.Tick(nowMillis);
        leaderTasks.Tick();
        space.Tick();
        stuckDisk.Tick();
        // Both do nothing unless the disk was full.
        Log.RetryRoom();
        storage.Tables.RetryWrites();
        if (different is not null)
            StopForRepair(different, nowMillis);
        else if (isUnderRepair)
            HandOver();
        else
        {
            scrubbing.Tick();
            comparison.Tick();
            hashing.Tick();
        }
    }

    public void Receive(NodeId from, PeerFrame frame)
    {
        switch (frame)
        {
            case RaftFrame { Message: AppendRequest append } when !CanTake(append):
                CoveragePoints.AppendNotTakenForWantOfRoom.Hit();
                break; // The leader sends it again, and there may be room then.
            case RaftFrame { Message: var message }:
                if (message.From == from && message.To == Raft.Id)
                    Raft.Receive(message);
                break;
            case RoomFrame room:
                space.Receive(from, room);
                break;
            default:
                if (!requests.Receive(from, frame) && !comparison.Receive(from, frame) && !comparisonAnswers.Receive(from, frame))
                    transfers.Receive(from, frame);
                break;
        }
    }

    public void HelloReceived(NodeId peer)
    {
        space.HelloReceived(peer);
        // It may have restarted, and then does not answer what it was asked before.
        comparison.Lost(peer);
    }

    public void Lost(NodeId peer)
    {
        space.Lost(peer);
        comparison.Lost(peer);
        if (peer == Raft.Leader)
            requests.LeaderDisconnected();
    }

    public void PeerDied(NodeId peer) => Raft.PeerDied(peer);

    /// <summary>This node was removed from the cluster: answers its clients that requested it.</summary>
    public void Removed(Removal removal) => requests.Removed(removal);

    /// <summary>Called after each batch of inputs: passes the gathered requests to the core and carries out its output.</summary>
    public void Flush()
    {
        // First, so that a removed leader answers for its own removal before its requests look for another leader.
        leaderTasks.MemberChanges.Flush();
        FollowChanges();
        requests.Flush();
        leaderTasks.MemberChanges.Flush();
        while (Raft.TakeOutput() is { IsEmpty: false } output)
            CarryOut(output);
        if (Raft.Role == RoleName.Leader)
            commitTimer.Committed(Raft.Commit);
        else
            commitTimer.Forget();
        FollowChanges();
    }

    public void Stop()
    {
        requests.Stop();
        Watches.End();
    }

    public void Dispose()
    {
        transfers.Dispose();
        hashing.Dispose();
        storage.Dispose();
    }

    private void CarryOut(Output output)
    {
        // Starts the write first, so that the disk works while messages are encoded. No message promises what is not durable yet.
        if (output.HardState is not null || output.EntriesToPersist.Count > 0)
        {
            stuckDisk.Asked(output.HardState);
            if (Raft.Role == RoleName.Leader && output.EntriesToPersist is [.., var last])
                commitTimer.Appended(last.Index);
            Log.Append(output.HardState, output.EntriesToPersist);
        }

        foreach (var message in output.MessagesToSend)
            peers.Send(message.To, new RaftFrame(message));
        if (output.EntriesToApply.Count > 0)
            applier.Submit(output.EntriesToApply);
        foreach (var answer in output.Reads)
            requests.Answer(answer);
        foreach (var wanted in output.EntriesWanted)
            logReader.Submit(wanted);
        foreach (var follower in output.SnapshotsWanted)
            transfers.Start(follower);
        if (output.SnapshotToInstall is { } offer)
            transfers.Expect(offer);
    }

    /// <summary>Reports changes of role, term, leader and members.</summary>
    private void FollowChanges()
    {
        // First, because requests refused below name the new leader.
        var change = status.Update();
        if (change.LostLeadershipOf is { } term)
        {
            CoveragePoints.LeaderSteppedDown.Hit();
            requests.SteppedDown(term);
        }

        if (change.LostLeader is { } lost)
            context.Tell(new NodeEvent(NodeEventLevel.Information, $"{(lost == Raft.Id ? "This node" : NameOf(lost))} is no longer the leader; waiting for an election."));
        if (change.IsOtherLeaderOrTerm)
        {
            requests.LeaderChanged();
            if (Raft.Leader is { } leader)
            {
                metrics.LeaderChanges.Add();
                context.Tell(new NodeEvent(NodeEventLevel.Information, $"{(leader == Raft.Id ? "This node is the leader" : $"{NameOf(leader)} is the leader")} in term {Raft.Term}."));
            }
        }

        formation.Follow(Raft, peers);
    }

    /// <summary>A leader with a damaged table hands over. If the others cannot lead, it goes on after some attempts.</summary>
    private void HandOver()
    {
        if (Raft.Role != RoleName.Leader || Raft.IsTransferring || handOversLeft == 0 || !Raft.TransferLeadership(null))
            return;
        CoveragePoints.DamagedLeaderHandsOver.Hit();
        handOversLeft--;
    }

    private void Differs(DifferentData found)
    {
        if (different is not null || isUnderRepair)
            return;
        different = found;
        leadsUntilMillis = context.Clock.NowMillis + (HandOverTimeouts * options.ElectionTimeoutMillis);
        StopForRepair(found, context.Clock.NowMillis);
    }

    /// <summary>Stops this node, whose data is wrong, so that it gets the data of another member. A leader hands over first.</summary>
    private void StopForRepair(DifferentData found, long nowMillis)
    {
        if (Raft.Role == RoleName.Leader && nowMillis < leadsUntilMillis)
        {
            if (!Raft.IsTransferring && Raft.TransferLeadership(null))
                CoveragePoints.DifferentLeaderHandsOver.Hit();
            return;
        }

        context.Failed(new RepairException("The data of this node differs from that of the majority, although its checksums are valid") { Different = found });
    }

    private string NameOf(NodeId node) => Raft.Configuration.MemberOf(node)?.Label is { } label ? $"Node {label}" : node.ToString();

    // Appends without commands are small and always accepted: without them a new leader could not commit anything.
    private bool CanTake(AppendRequest append)
    {
        var (bytes, hasCommands) = (0L, false);
        foreach (ref readonly var entry in append.Entries.Span)
        {
            bytes += entry.SizeBytes;
            hasCommands |= entry.Kind == EntryKind.Command;
        }

        return !hasCommands || (applier.BacklogBytes <= options.ApplyBacklogBytesMax && space.CanFollowWith(bytes));
    }

    // The following methods are called by other threads and post to the inbox.
    private void HardStatePersisted(HardState hardState) => Post(() =>
    {
        Raft.HardStatePersisted(hardState);
        stuckDisk.HardStatePersisted(hardState);
    });

    private void LogPersisted(LogPosition upTo) => Post(() =>
    {
        Raft.LogPersisted(upTo);
        stuckDisk.Answered();
    });

    private void LogStartMoved(LogPosition start) => Post(() => Raft.LogCut(start));

    private void OutOfSpace(bool isOut) => Post(() => space.TablesOutOfSpace(isOut));

    private void Applied(LogIndex upTo) => Post(() =>
    {
        Raft.Applied(upTo);
        requests.Applied(upTo);
    });

    private void LeasesChanged(IReadOnlyList<LeaseChange> changes) => Post(() => leaderTasks.Leases.Applied(changes));

    private void Damaged(DamagedFileException damage, Func<DamagedFileException, bool> repair)
    {
        if (!repair(damage))
            context.Failed(damage);
    }

    /// <summary>
    /// What the log holds is applied or will be: once the tables contain it, the damaged segment is dropped, and the node can start again.
    /// </summary>
    private void LogDamaged(DamagedFileException damage)
    {
        context.Tell(new NodeEvent(
            NodeEventLevel.Warning, $"{damage.Message}. Flushing its entries to tables so that the segment can be deleted. Do not restart this node until the file is gone."));
        storage.Tables.RequestFlush();
    }

    private void Flushed(LogPosition durable) => Post(() =>
    {
        if (!isUnderRepair)
            Log.Cut(durable);
        transfers.Flushed(durable);
    });

    private void StateInstalled(StateToInstall state) => Post(() => transfers.Installed(state));

    private void Post(Action action) => post(new ActionInput(_ => action()));
}
