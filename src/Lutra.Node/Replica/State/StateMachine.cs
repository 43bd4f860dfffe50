using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Apply;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Leases;
using Lutra.Node.Watches;
using Lutra.Raft;
using Lutra.Storage.Log;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Ahead;

namespace Lutra.Node.Replica.State;

/// <summary>
/// Everything that follows from committed entries: the keyspace and its applier, watches, tokens and leases. Loop only, unless noted.
/// </summary>
internal sealed class StateMachine
{
    private readonly IScheduler scheduler;
    private readonly Applier applier;
    private readonly LeaderProposals proposals;
    private readonly KeyspaceStore keyspace;
    private readonly PoolProbe pool;
    private readonly MemberLags lags;
    private readonly ApplyDelay delay;
    private readonly ReplicatedLog log;
    private readonly TableStore tables;
    private readonly RaftNode raft;
    private readonly StateMachineEvents events;
    private LogIndex committed;

    /// <param name="levelReadByAll">The highest feature level that all members can read.</param>
    public StateMachine(ReplicaContext context, ReplicaStorage storage, RaftNode raft, Func<uint> levelReadByAll, StateMachineEvents events)
    {
        var (options, tuning, clock) = (context.Options, context.Options.Tuning, context.Node.Clock);
        (scheduler, keyspace, tables, this.raft, this.events) = (context.Node.Scheduler, storage.Keyspace, storage.Tables, raft, events);
        log = storage.Log;
        proposals = new LeaderProposals(raft, keyspace, levelReadByAll, context.Identity.Origin, clock)
        {
            IsMarked = HistoryLimits.IsMarked(context.Identity.Cluster),
            LimitsNewCluster = HistoryLimits.MayHaveDefaults(options),
        };
        Leases = new Lessor(context, raft, keyspace, proposals.Propose, () => MemberLags.HoldFor(ApplyDelay));
        pool = new PoolProbe(scheduler, options);
        lags = new MemberLags(raft, context.Peers, options);
        delay = new ApplyDelay(options.RequestTimeoutMillis);
        Watchdog = new ApplyWatchdog(tables, options, context.Node.Tell);

        Tokens = new SimpleTokens(
            () => clock.NowMillis, options.TokenTtlSeconds * 1000L, clock.WallMillis - clock.NowMillis, context.Identity.Origin,
            new SessionFile(context.Node.Files, context.Identity.Cluster, text => context.Node.Log(NodeEventLevel.Warning, text)));
        Watches = new WatchHub(keyspace, scheduler, options.WatchesMax, tuning.Watches);
        RequestReads = new ReadAhead(tables, scheduler.Ready, Math.Max(ReadAhead.ReadersDefault, Environment.ProcessorCount));
        applier = new Applier(keyspace, storage.Tables, Pending, context.Identity.Origin, context.Metrics, new ApplierEvents(
            scheduler.Ready,
            upTo => context.OnLoopNow(() => Applied(upTo)),
            Watches.Published,
            changes => context.OnLoop(() => Leases.Changed(changes)),
            Tokens.Applied,
            events.ConfigurationApplied,
            state => context.OnLoop(() => Installed(state))));
    }

    public Lessor Leases { get; }

    /// <summary>For requests of clients, which must not take the readers of the applier or the watches. Thread-safe.</summary>
    public ReadAhead RequestReads { get; }

    public ApplyWatchdog Watchdog { get; }

    /// <summary>How long client requests wait for the thread pool; zero while it keeps up.</summary>
    public TimeSpan RequestDelay => TimeSpan.FromMilliseconds(pool.DelayMillis);

    /// <inheritdoc cref="MemberLags.ApplyDelay"/>
    public TimeSpan ApplyDelay => lags.ApplyDelay;

    /// <inheritdoc cref="State.ApplyDelay.PeakMillis"/>
    public TimeSpan PeakApplyDelay => TimeSpan.FromMilliseconds(delay.PeakMillis);

    /// <summary>The writes of this node's clients that complete when they are applied. Thread-safe, like the next five members.</summary>
    public PendingWrites Pending { get; } = new();

    public WatchHub Watches { get; }

    public SimpleTokens Tokens { get; }

    /// <summary>Committed entries that wait to be applied.</summary>
    public long BacklogBytes => applier.BacklogBytes;

    /// <summary>The larger of the queues of the applier and of the log writer, which may hold the same entries.</summary>
    public long QueuedBytes => Math.Max(BacklogBytes, log.WaitingBytes);

    /// <summary>Encodes a command of this node itself, for which no client waits.</summary>
    public byte[] Encode(Command command) => proposals.Encode(command, Caller.Inside);

    /// <summary>The tables accept writes again.</summary>
    public void Resume() => scheduler.Ready(applier);

    public void Apply(IReadOnlyList<Entry> entries)
    {
        committed = entries[^1].Index;
        applier.Submit(entries);
        Leases.Committed(entries);
    }

    public void Install(StateToInstall state) => applier.Submit(state);

    public void Receive(NodeId from, LagFrame lag, long nowMillis) => lags.Receive(from, lag, nowMillis);

    /// <inheritdoc cref="MemberLags.MayHaveAppliedBeyond"/>
    public bool MayHaveAppliedBeyond(NodeId follower, LogIndex index) => lags.MayHaveAppliedBeyond(follower, index);

    public bool MayHaveAppliedMore(NodeId follower) => lags.MayHaveAppliedBeyond(follower, keyspace.Applied.Index);

    /// <summary>Called before the writes that waited for a leader are proposed.</summary>
    public void LeaderChanged() => proposals.Tick();

    public void Tick(long nowMillis)
    {
        proposals.Tick();
        var applied = keyspace.Applied.Index;
        pool.Tick(nowMillis, isNeeded: keyspace.Counts.Leases > 0);
        var delayMillis = delay.Tick(nowMillis, committed, applied, tables.IsFlushBehind);
        lags.Tick(nowMillis, new LagFrame(applied, pool.DelayMillis, raft.Configuration.IsVoter(raft.Id) ? delayMillis : 0));
        Leases.Tick(Math.Min(pool.DrainedUntilMillis, lags.DrainedUntilMillis));
        Watchdog.Tick(hasWork: BacklogBytes > 0, applier.Progress);
    }

    public void Stop()
    {
        Watches.End();
        RequestReads.Stop();
    }

    private void Applied(LogIndex upTo)
    {
        Leases.Applied(upTo);
        events.Applied(upTo);
    }

    private void Installed(StateToInstall state)
    {
        Leases.Installed(state.Position.Index);
        events.Installed(state);
    }
}
