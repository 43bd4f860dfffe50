using Lutra.Node.Apply;
using Lutra.Node.Auth;
using Lutra.Node.Leases;
using Lutra.Node.Loop;
using Lutra.Node.Requests;
using Lutra.Node.Watches;
using Lutra.Raft;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.State;

/// <summary>
/// Everything that follows from committed entries: the keyspace and its applier, watches, tokens and leases. Loop only, unless noted.
/// </summary>
internal sealed class StateMachine
{
    private readonly IScheduler scheduler;
    private readonly Applier applier;
    private readonly LeaderProposals proposals;

    /// <param name="levelReadByAll">The highest feature level that all members can read.</param>
    public StateMachine(ReplicaContext context, ReplicaStorage storage, RaftNode raft, Func<uint> levelReadByAll, StateMachineEvents events)
    {
        var (options, tuning, clock, keyspace) = (context.Options, context.Options.Tuning, context.Node.Clock, storage.Keyspace);
        scheduler = context.Node.Scheduler;
        proposals = new LeaderProposals(raft, keyspace, levelReadByAll, context.Identity.Origin, clock);
        Leases = new LeaseExpiry(raft, keyspace, clock, tuning.Leases, context.Metrics, proposals.Propose);

        Tokens = new SimpleTokens(() => clock.NowMillis, options.TokenTtlSeconds * 1000L);
        Watches = new WatchHub(keyspace, scheduler, options.WatchesMax, tuning.Watches);
        applier = new Applier(keyspace, storage.Tables, Pending, context.Identity.Origin, context.Metrics, new ApplierEvents(
            scheduler.Ready,
            upTo => context.OnLoopNow(() => events.Applied(upTo)),
            Watches.Published,
            changes => context.OnLoop(() => Leases.Applied(changes)),
            Tokens.Applied,
            events.ConfigurationApplied,
            state => context.OnLoop(() => events.Installed(state))));
    }

    public LeaseExpiry Leases { get; }

    /// <summary>The writes of this node's clients that complete when they are applied. Thread-safe, like the next four members.</summary>
    public PendingWrites Pending { get; } = new();

    public WatchHub Watches { get; }

    public SimpleTokens Tokens { get; }

    /// <summary>Committed entries that wait to be applied.</summary>
    public long BacklogBytes => applier.BacklogBytes;

    /// <summary>The tables accept writes again.</summary>
    public void Resume() => scheduler.Ready(applier);

    public void Apply(IReadOnlyList<Entry> entries) => applier.Submit(entries);

    public void Install(StateToInstall state) => applier.Submit(state);

    public void Tick()
    {
        proposals.Tick();
        Leases.Tick();
    }

    public void Stop() => Watches.End();
}
