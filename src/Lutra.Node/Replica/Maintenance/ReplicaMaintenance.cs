using Lutra.Keyspace.Commands;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Comparison;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Maintenance.Quotas;
using Lutra.Node.Watches;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Looks after the stored data: monitors disk space, scrubs the files, and compares the data with other members.
/// Loop only, unless noted.
/// </summary>
internal sealed class ReplicaMaintenance : IDisposable
{
    private const int HandOverTimeouts = 3;
    private const long UnflushedMillisMax = 60_000;

    private readonly StageOnly loopOnly = new(StageOnly.Loop);
    private readonly NodeContext context;
    private readonly LutraNodeOptions options;
    private readonly ReplicaStorage storage;
    private readonly RaftNode raft;
    private readonly DiskSpace disk;
    private readonly HistorySize historySize;
    private readonly QuotaMeter quotaMeter;
    private readonly Scrubbing scrubbing;
    private readonly HashStage hashing;
    private readonly DataComparison comparison;
    private readonly ComparisonAnswers comparisonAnswers;
    private bool isUnderRepair;
    private DifferentData? different;
    private long leadsUntilMillis;
    private (LogPosition Durable, long SinceMillis) unflushed;

    /// <param name="offer">Passes a command of this node to the leader.</param>
    public ReplicaMaintenance(ReplicaContext replica, ReplicaStorage storage, RaftNode raft, WatchHub watches, Action<Command> offer)
    {
        (context, options, this.storage, this.raft) = (replica.Node, replica.Options, storage, raft);
        var (tuning, tickMillis) = (options.Tuning, options.HeartbeatIntervalMillis);
        var segmentBytes = options.Tuning.LogOf(options, context.Files.Room).SegmentSizeBytes;
        disk = new DiskSpace(storage.Log, storage.Tables, context.Files, segmentBytes);
        Quotas = new QuotaAccounts(replica, storage.Keyspace, raft);
        quotaMeter = new QuotaMeter(replica, storage.Keyspace, raft, Quotas);
        History = new HistoryAges(replica, storage.Keyspace);
        historySize = new HistorySize(replica, raft, storage.Keyspace, History, disk, offer);
        Space = new SpaceMonitor(
            raft, disk, new Quota(options.QuotaBytes, storage.Tables),
            new PrefixQuotas(Quotas, new GrowthLookups(replica, storage.Keyspace)),
            new GarbageCollection(context, storage.Tables, storage.Keyspace), historySize, replica);
        Capacity = new CapacityMonitor(replica, storage, raft, watches, History);
        scrubbing = new Scrubbing(storage.Tables, new LogScrubber(storage.Log, context.Scheduler), context.Clock, tuning, tickMillis);
        hashing = new HashStage(storage.Keyspace, context.Scheduler);
        var numbers = new RequestNumbers(replica.Identity.Origin);
        comparison = new DataComparison(context, raft, replica.Peers, hashing, numbers, tuning, tickMillis, replica.OnLoop, Differs);
        comparisonAnswers = new ComparisonAnswers(raft, replica.Peers, hashing, replica.OnLoop, Differs);
    }

    public SpaceMonitor Space { get; }

    public QuotaAccounts Quotas { get; }

    public HistoryAges History { get; }

    public CapacityMonitor Capacity { get; }

    /// <summary>When a full round of the scrubber last ended; null: none since the start. Thread-safe, like the next member.</summary>
    public DateTimeOffset? LastScrub => scrubbing.LastWallMillis is > 0 and var millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;

    /// <summary>What the scrubber has read since then.</summary>
    public long ScrubbedBytes => storage.Tables.ScrubProgress.ReadBytes;

    /// <summary>When this node last compared all data with the other members as their leader; null: not since the start. Thread-safe.</summary>
    public DateTimeOffset? LastComparison => comparison.LastWallMillis is > 0 and var millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;

    /// <inheritdoc cref="DataComparison.Undecided"/>
    public IReadOnlyList<string> DifferentMembers => comparison.Undecided;

    /// <summary>This copy of the data is corrupt, or differs from that of the majority.</summary>
    public bool NeedsRepair => isUnderRepair || different is not null;

    /// <summary>The tables are going to be replaced: stops checking them, and lets another member lead.</summary>
    public void BeginRepair() => isUnderRepair = true;

    public void Tick(long nowMillis)
    {
        loopOnly.Check();
        Space.Tick();
        quotaMeter.Tick();
        History.Tick(disk.TotalBytes);
        historySize.Tick(nowMillis, Space.LacksRoom);
        Capacity.Tick(nowMillis);
        // Both do nothing unless the disk was full.
        storage.Log.RetryRoom();
        storage.Tables.RetryWrites();
        FlushOnlyCopy(nowMillis);
        if (different is not null)
            StopForRepair(different, nowMillis);
        else if (!isUnderRepair)
        {
            scrubbing.Tick();
            comparison.Tick();
            hashing.Tick();
        }
    }

    /// <summary>False if the frame is not about maintenance.</summary>
    public bool Receive(NodeId from, PeerFrame frame)
    {
        if (frame is RoomFrame room)
            Space.Receive(from, room);
        else if (frame is QuotaFrame quota)
            Space.Receive(from, quota);
        else if (frame is HistoryAgesFrame ages)
            History.Merge(ages);
        else
            return comparison.Receive(from, frame) || comparisonAnswers.Receive(from, frame);
        return true;
    }

    public void HelloReceived(NodeId peer)
    {
        Space.HelloReceived(peer);
        History.SendTo(peer);
        // It may have restarted, and then does not answer what it was asked before.
        comparison.Lost(peer);
    }

    public void Lost(NodeId peer)
    {
        Space.Lost(peer);
        comparison.Lost(peer);
    }

    public void Dispose()
    {
        History.Dispose();
        hashing.Dispose();
    }

    /// <summary>
    /// Replaying a write reads the version that it replaced, so damage to that dead version would keep the only copy from starting after
    /// a crash. A quiet store may take weeks to fill its memtable.
    /// </summary>
    private void FlushOnlyCopy(long nowMillis)
    {
        var tables = storage.Tables;
        if (!storage.CanBeRepaired && tables.Durable == unflushed.Durable && tables.Applied != tables.Durable)
        {
            if (nowMillis - unflushed.SinceMillis < UnflushedMillisMax)
                return;
            tables.RequestFlush();
        }

        unflushed = (tables.Durable, nowMillis);
    }

    private void Differs(DifferentData found)
    {
        if (different is not null || isUnderRepair)
            return;
        different = found with { Term = raft.TermAt(found.SeenAt) };
        leadsUntilMillis = context.Clock.NowMillis + (HandOverTimeouts * options.ElectionTimeoutMillis);
        StopForRepair(different, context.Clock.NowMillis);
    }

    /// <summary>Stops this node, whose data is wrong, so that it gets the data of another member. A leader hands over first.</summary>
    private void StopForRepair(DifferentData found, long nowMillis)
    {
        if (raft.Role == RoleName.Leader && nowMillis < leadsUntilMillis)
            return;

        context.Failed(new RepairException("The data of this node differs from that of the majority, although its checksums are valid") { Different = found });
    }

    /// <summary>No other copy can replace a damaged table, so the node goes on without that part of it.</summary>
    public void Tolerate(DamagedFileException damage)
    {
        loopOnly.Check();
        if (storage.Tables.Damage is null)
        {
            context.Log(
                NodeEventLevel.Error,
                $"{damage.Message}. No other member has a copy. Requests that need these data fail; run 'lutra doctor' for advice.");

            // After a restart, replaying the log might need what is damaged.
            storage.Tables.RequestFlush();
        }

        storage.Tables.NoteDamage(damage);
    }
}
