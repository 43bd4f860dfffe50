using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Standby.Takeover;
using static Lutra.Standby.Takeover.TakeoverStep;

namespace Lutra.Simulation.Runs.Takeovers;

/// <summary>
/// Takes the place of the program's <c>--follow</c> in one node. It copies a <see cref="SourceModel"/>, and leaves all decisions of a
/// takeover to <see cref="TakeoverPlan"/> and <see cref="SourceGuard"/>.
/// </summary>
/// <param name="beforeStep">Called just before each of their steps, and each step of a copy.</param>
internal sealed class SimulatedFollower(
    SimulatedNode node, uint fenceOwner, SourceModel source, Action<SimulatedNode, TakeoverStep> beforeStep)
{
    private (StepRunner Runner, Term Term)? session;
    private StepRunner? monitor;

    private KeyspaceStore Keyspace => node.Loop!.Replica!.Keyspace;

    private FollowState State => Keyspace.Following!;

    private long Revision => Keyspace.Revision.Value;

    public static FollowState? StateOf(SimulatedNode node) => node.Loop?.Replica?.Keyspace.Following;

    /// <summary>Restarts what has ended. A deposed leader continues its session until the next call.</summary>
    public void Tick()
    {
        if (node is not { IsPaused: false, Loop.Replica.Raft: { } raft })
            return;
        if (monitor is not { IsRunning: true } && StateOf(node) is { } state)
            (monitor = new StepRunner(node, source)).Start(Monitor(state));
        var leads = raft.Role == RoleName.Leader && StateOf(node) is not { IsReadOnly: false };
        if (leads && session is { Runner.IsRunning: true } running && running.Term == raft.Term)
            return;
        session?.Runner.End();
        session = leads ? (new StepRunner(node, source), raft.Term) : null;
        session?.Runner.Start(Lead(session.Value.Runner));
    }

    private IEnumerable<TakeoverStep> Monitor(FollowState state)
    {
        ulong[] alarms = [];
        yield return new Call(() => alarms = source.Alarms);
        var steps = state.IsReadOnly ? SourceGuard.ClearAbandoned(State, alarms) : new SourceGuard(state).KeepFrozen();
        foreach (var step in Expand(steps, state.Session))
            yield return step;
        yield return new Sleep(500);
    }

    private IEnumerable<TakeoverStep> Lead(StepRunner runner)
    {
        var (isReplaced, compacted) = (false, 0L);
        yield return new Call(() => (isReplaced, compacted) = (source.IsReplaced, source.Compacted), IsPosition: true);
        yield return new Propose(new AttachCommand("etcd:2379", fenceOwner));
        var number = runner.Proposed!.Session;
        var plan = new TakeoverPlan(number, () => State);
        if (isReplaced || !State.IsStreaming || compacted > Revision)
        {
            foreach (var step in Expand(plan.GiveUp("A copy is needed.").Concat(Copy(number, isReplaced)), number))
                yield return step;
            yield break;
        }

        runner.Start(Watch(number));
        while (true)
        {
            if (State.LastComparison is null)
                yield return new Propose(new ComparedCommand(new SourceComparison(ComparisonOutcome.Equal, Revision, Hash: 0, default)));
            foreach (var step in Expand(plan.Advance(), number))
                yield return step;
            yield return new Sleep(20);
        }
    }

    private IEnumerable<TakeoverStep> Copy(ulong number, bool isReplaced)
    {
        if (isReplaced && State.HasCopy)
        {
            yield return new Propose(new DivergedCommand(number, "The source is empty."));
            yield return new Sleep(500);
            yield break;
        }

        var (revision, floor) = (0L, 0L);
        yield return new Propose(new BeginCopyCommand(number, SourceModel.Cluster, ""));
        yield return new Call(() => (revision, floor) = (source.Revision, source.Compacted));
        for (var after = State.CompleteAt(Revision); after < revision; after = State.CompleteAt(Revision))
            yield return Changes(number, after, (int)Math.Min(revision - after, 20));
        yield return new Propose(new EndCopyCommand(number, revision, floor));
    }

    /// <summary>Ends at a gap.</summary>
    private IEnumerable<TakeoverStep> Watch(ulong number)
    {
        for (var (revision, compacted) = (0L, 0L); compacted <= Revision;)
        {
            while (Revision < revision)
                yield return Changes(number, Revision, count: 1);
            yield return new Sleep(100);
            yield return new Call(() => (revision, compacted) = (source.Revision, source.Compacted));
        }
    }

    private static Propose Changes(ulong number, long after, int count) => new(
        new ChangesCommand(number, after, after + count, [.. Enumerable.Range(1, count).Select(at => SourceModel.ChangeAt(after + at))]));

    private IEnumerable<TakeoverStep> Expand(IEnumerable<TakeoverStep> steps, ulong number) => steps.SelectMany(step =>
    {
        beforeStep(node, step);
        return Expand(step, number).Prepend(new Sleep(1));
    });

    private IEnumerable<TakeoverStep> Expand(TakeoverStep step, ulong number)
    {
        var (state, accounts) = (State, Keyspace.Auth.Revision);
        switch (step)
        {
            case Prepare:
                yield return new Call(() => accounts = source.Alarms.Any(state.Owns) ? accounts : source.Accounts);
                if (accounts != Keyspace.Auth.Revision)
                    yield return new Propose(new AccountsCommand(number, IsEnabled: false, accounts, [], []));
                break;
            case CatchUp position:
                yield return new Call(() => position.Revision = source.Revision);
                while (Revision < position.Revision)
                    yield return new Sleep(20);
                break;
            case not Log:
                yield return step switch
                {
                    CopyRest rest => new Call(() => rest.AccountsDiffer = source.Accounts != accounts),
                    Raise raise => new Call(() => source.Raise(raise.Fence)),
                    Disarm disarm => new Call(() => source.Disarm(disarm.Fence)),
                    ListAlarms list => new Call(() => list.Alarms = source.Alarms),
                    TryWrite write => new Call(() => write.IsRefused = source.IsFrozen),
                    ReadStatus read => new Call(
                        () => (read.Cluster, read.Revision, read.Alarms) = (SourceModel.Cluster, source.Revision, source.Alarms)),
                    _ => step,
                };
                break;
        }
    }
}
