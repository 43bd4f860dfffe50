using Lutra.Node.Model.Reports;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Apply;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Transfer;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Log;

namespace Lutra.Node.Replica.Replication;

/// <summary>
/// Drives the Raft core: feeds it ticks, messages and completed writes, and carries out its output on the log, the peer connections and
/// state transfers. Does not interpret entries. Loop only.
/// </summary>
internal sealed class LogReplication : IDisposable
{
    private readonly StageOnly loopOnly = new(StageOnly.Loop);
    private readonly ReplicatedLog log;
    private readonly CommitFile commits;
    private readonly PeerConnections peers;
    private readonly ReplicationEvents events;
    private readonly LogReader logReader;
    private readonly Transfers transfers;
    private readonly CommitTimer commitTimer;
    private readonly ReplicationLags lags;
    private readonly LogRetention retention;

    public LogReplication(ReplicaContext context, ReplicaStorage storage, ReplicationEvents events)
    {
        var (node, options) = (context.Node, context.Options);
        (log, commits, peers, this.events) = (storage.Log, storage.Commits, context.Peers, events);
        Raft = new RaftNode(context.Identity.Node, options.Tuning.RaftOf(options), storage.Recovered, node.Random)
        {
            SupportsOffers = peer => peers.HelloOf(peer) is not null,
        };
        Raft.CommittedElsewhere(storage.KnownCommitted);
        logReader = new LogReader(log, node.Scheduler, (follower, first, entries) => context.OnLoop(() => Raft.EntriesFetched(follower, first, entries)));
        Disk = new StuckDiskDetector(Raft, options, node, () => log.IsFull);
        transfers = new Transfers(context, Raft, storage, events.StateReceived);
        lags = new ReplicationLags(context, Raft, transfers);
        retention = new LogRetention(context, storage, lags);
        Backlog = new DiskBacklog(Raft, storage, options.ElectionTicks);
        DurableTerm = log.HardState.Term;
        commitTimer = new CommitTimer(context.Metrics);
    }

    public RaftNode Raft { get; }

    public DiskBacklog Backlog { get; }

    public StuckDiskDetector Disk { get; }

    /// <summary>The term on disk, which may be behind that of the core.</summary>
    public Term DurableTerm { get; private set; }

    public bool IsInstalling => transfers.IsInstalling;

    /// <inheritdoc cref="Transfers.ReportOf"/>
    public TransferReport? TransferTo(NodeId follower) => transfers.ReportOf(follower);

    /// <inheritdoc cref="ReplicationLags.Of"/>
    public TimeSpan LagOf(NodeId follower)
    {
        loopOnly.Check();
        return lags.Of(follower);
    }

    public void HelloReceived(NodeId peer) => transfers.HelloReceived(peer);

    public void Lost(NodeId peer) => transfers.Lost(peer);

    /// <param name="isDiskShort">No log is retained for followers then.</param>
    public void Tick(long nowMillis, bool isDiskShort)
    {
        Raft.Tick();
        transfers.Tick(nowMillis);
        retention.Tick(nowMillis, isDiskShort);
        Backlog.Tick();
        commits.Tick(nowMillis);
    }

    public void Receive(NodeId from, PeerFrame frame)
    {
        if (frame is not RaftFrame { Message: var message })
            transfers.Receive(from, frame);
        else if (message.From == from && message.To == Raft.Id)
            Raft.Receive(message);
        if (frame is not RaftFrame { Message: AppendRequest append })
            return;
        Disk.CommitAnnounced(append.Commit);
        if (from == Raft.Leader)
            Backlog.LeaderCommit = append.Commit;
    }

    /// <summary>Carries out the output of the core.</summary>
    public void Flush()
    {
        loopOnly.Check();
        while (Raft.TakeOutput() is { IsEmpty: false } output)
            CarryOut(output);
        Backlog.Trim();
        if (Raft.Role == RoleName.Leader)
            commitTimer.Committed(Raft.Commit);
        else
            commitTimer.Forget();
    }

    public void HardStatePersisted(HardState hardState)
    {
        loopOnly.Check();
        DurableTerm = hardState.Term;
        Raft.HardStatePersisted(hardState);
        Disk.HardStatePersisted(hardState);
    }

    public void LogPersisted(LogPosition upTo)
    {
        loopOnly.Check();
        Raft.LogPersisted(upTo);
        Disk.Answered();
    }

    /// <summary>The tables durably contain the log up to <paramref name="durable"/>.</summary>
    public void TablesFlushed(LogPosition durable)
    {
        loopOnly.Check();
        retention.Flushed(durable);
        transfers.Flushed(durable);
    }

    /// <inheritdoc cref="LogRetention.Suspend"/>
    public void RetainLog() => retention.Suspend();

    /// <inheritdoc cref="LogRetention.RetainForBackup"/>
    public void RetainForBackup(LogIndex after) => retention.RetainForBackup(after);

    /// <summary>Thread-safe.</summary>
    public void ConfigurationApplied(LogIndex index, Configuration configuration) => transfers.ConfigurationApplied(index, configuration);

    public void StateInstalled(StateToInstall state) => transfers.Installed(state);

    public void Dispose() => transfers.Dispose();

    private void CarryOut(Output output)
    {
        // Starts the write first, so that the disk works while messages are encoded. No message promises what is not durable yet.
        if (output.HardState is not null || output.EntriesToPersist.Count > 0)
        {
            Disk.Asked(output.HardState);
            if (Raft.Role == RoleName.Leader && output.EntriesToPersist is [.., var last])
                commitTimer.Appended(last.Index);
            log.Append(output.HardState, output.EntriesToPersist);
        }

        foreach (var message in output.MessagesToSend)
            peers.Send(message.To, new RaftFrame(message));
        if (output.EntriesToApply.Count > 0)
        {
            Backlog.Add(output.EntriesToApply);
            events.Committed(output.EntriesToApply);
        }

        foreach (var answer in output.Reads)
            events.ReadAnswered(answer);
        foreach (var wanted in output.EntriesWanted)
            logReader.Submit(wanted);
        foreach (var follower in output.SnapshotsWanted)
            transfers.Start(follower);
        if (output.SnapshotToInstall is { } offer)
            transfers.Expect(offer);
    }
}
