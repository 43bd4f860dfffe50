using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs.Faults;
using Lutra.Simulation.Runs.Invariants;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Runs;

/// <summary>
/// The phase after the last fault. A core of undamaged voters, all of them or a bare majority, must elect a leader, agree on one state and
/// end every request in time. Then the same again after a power cut.
/// </summary>
internal sealed class Recovery
{
    private readonly FaultContext context;
    private readonly IReadOnlyList<Workload> workloads;
    private readonly InvariantChecker watch;
    private readonly Func<Func<bool>, TimeSpan, bool> until;
    private readonly Action<string> violated;
    private readonly SimulatedNode[] chosen;
    private readonly SimulatedNode[] away;
    private readonly TimeSpan electionTimeout;

    public Recovery(
        FaultContext context, IReadOnlyList<Workload> workloads, InvariantChecker watch, Func<Func<bool>, TimeSpan, bool> until,
        Action<string> violated)
    {
        (this.context, this.workloads, this.watch, this.until, this.violated) = (context, workloads, watch, until, violated);
        context.Supervisor.Close();
        var random = context.Scheduler.RandomFor("core");
        var sound = context.Cluster.Nodes.Where(node => context.Supervisor.IsSound(node) && Membership.MayVote(node)).ToArray();
        random.Shuffle(sound);
        chosen = context.Scenario.BareMajority && !context.Supervisor.IsRemovalOpen && !context.Supervisor.HasWrongValues
            ? [.. BareMajority([.. sound.Where(node => !context.Supervisor.HasDamagedTable(node))])]
            : sound;
        electionTimeout = TimeSpan.FromMilliseconds(chosen[0].Options.ElectionTimeoutMillis);
        // Nodes that never joined or were removed may still run. They must not disturb.
        away = [.. context.Cluster.Nodes.Except(chosen).Where(node => Membership.MayVote(node) || !context.Supervisor.IsSound(node))];
        foreach (var other in away)
            KeepAway(other, random);
    }

    private Membership Membership => context.Supervisor.Membership;

    // A change that began earlier may still remove a node of the core. If it removes all of them, their replacements are the core.
    private SimulatedNode[] Core => chosen.Where(Membership.MayVote).ToArray() is { Length: > 0 } left
        ? left
        : [.. context.Cluster.Nodes.Except(away).Where(Membership.MayVote)];

    // A node that found damage waits for a state, and needs another member that has all committed entries.
    private bool CanRecover(SimulatedNode[] core) =>
        Membership.KeepsMajority(core.Contains)
        && (!core.Any(node => node.Loop is { Replica: null }) || core.Any(node => node.Loop?.Replica?.Raft.Last.Index >= watch.CommittedLog.Last));

    // Learners stay, because they may be promoted at any time.
    private List<SimulatedNode> BareMajority(SimulatedNode[] sound)
    {
        List<SimulatedNode> core = [.. sound];
        for (var at = core.Count - 1; at >= 0; at--)
        {
            var one = core[at];
            if (CanRecover([.. core.Where(other => other != one)]))
                core.RemoveAt(at);
        }

        return core;
    }

    // Some timeouts of production code, such as that of an unanswered connection, do not depend on the election timeout.
    private TimeSpan LeaderWithin => (30 * electionTimeout) + TimeSpan.FromSeconds(15);

    private TimeSpan EqualWithin => (60 * electionTimeout) + TimeSpan.FromSeconds(15);

    public void Run()
    {
        context.Note(null, $"healed; the core is {string.Join(' ', Core.Select(node => node.Label))}");
        if (!Demand("healing") || !CatchesUpUnderWrites())
            return;
        context.Note(null, "the core loses power");
        foreach (var node in Core)
            node.PowerCut();
        Demand("the last power cut");
    }

    private bool CatchesUpUnderWrites()
    {
        if (Leader is not { } leader || Core.FirstOrDefault(node => node != leader && CanRecover([.. Core.Except([node])])) is not { } follower)
            return true;
        return CatchUpCheck.Run(context, leader, follower, until) is not { } violation || Fail($"{violation}: {Describe()}");
    }

    private bool Demand(string after)
    {
        foreach (var node in Core)
            context.Supervisor.Start(node);
        new StrandedNodes(context, Core).Reconnect(until);
        if (!until(() => Leader?.Loop?.Replica?.Raft.CommittedInTerm == true, LeaderWithin))
            return Fail($"no leader within {LeaderWithin} of {after}: {Describe()}");
        if (!until(() => !context.Cluster.Nodes.Any(Waits), EqualWithin))
            return Fail($"{string.Join(", ", context.Cluster.Nodes.Where(Waits).Select(node => node.Label))} did not join within {EqualWithin} of {after}: {Describe()}");
        if (!until(() => Leader?.Loop?.Replica?.Raft.Configuration is { } members && !Core.Any(node => IsToBePromoted(node, members)), EqualWithin))
            return Fail($"learners of the core were not promoted within {EqualWithin} of {after}: {Describe()}");
        if (!until(() => !context.Cluster.Nodes.Any(IsGone), EqualWithin))
            return Fail($"{string.Join(", ", context.Cluster.Nodes.Where(IsGone).Select(node => node.Label))} were removed, but were not notified within {EqualWithin} of {after}: {Describe()}");
        if (!until(() => !Core.Any(context.Supervisor.HasDamagedTable), EqualWithin))
            return Fail($"damaged tables of {string.Join(", ", Core.Where(context.Supervisor.HasDamagedTable).Select(node => node.Label))} were not replaced within {EqualWithin} of {after}: {Describe()}");
        if (!until(() => IsEqual(Leader), EqualWithin))
            return Fail($"the core has not converged on one applied index within {EqualWithin} of {after}: {Describe()}");
        if (!until(() => workloads.All(workload => workload.IsIdle), EqualWithin))
            return Fail($"requests of {Busy} are still pending {EqualWithin} after {after}");
        var writes = new RecoveryWrites(context.Scheduler, Core, Membership.MayVote);
        if (!until(() => writes.AreAcknowledged, EqualWithin))
            return Fail($"new writes through {writes.Open} are not acknowledged {EqualWithin} after {after}: {Describe()}");
        foreach (var workload in workloads)
            workload.ReadBack(Core);
        if (!until(() => workloads.All(workload => workload.IsIdle), EqualWithin))
            return Fail($"reading back: requests of {Busy} are still pending {EqualWithin} after {after}");
        if (!until(() => IsEqual(Leader), EqualWithin))
            return Fail(
                $"the core has not converged on one applied index within {EqualWithin} of reading back after {after}: {Describe()}");
        if (!until(() => Leftover is null, EqualWithin))
            return Fail($"I14: {EqualWithin} after {after} {Leftover}");
        if (!until(() => !Core.Any(context.Supervisor.HasDamagedTable) && IsEqual(Leader), EqualWithin))
            return Fail($"the core has wrong values {EqualWithin} after {after}: {Describe()}");
        // Only now is no entry in flight: a leader also proposes entries of its own, for example when a lease expires.
        foreach (var node in Core)
            watch.RequireAll(node);
        return StatesAgree(after);
    }

    // It may have joined the core after the faults ended.
    private SimulatedNode? Leader => context.Cluster.Nodes.Except(away)
        .Where(node => node.Loop?.Replica?.Raft.Role == RoleName.Leader).MaxBy(node => node.Loop!.Replica!.Raft.Term.Value);

    // It belongs to no cluster, but has a reserved place or asks to join. If it cannot join, it is told so and stops.
    private bool Waits(SimulatedNode node) => node is { IsUp: true, Loop.Replica: null } && !away.Contains(node)
        && Leader?.Loop?.Replica?.Raft is { } raft && (HasPlace(node, raft.Configuration) || (node.Options.Join && node.Options.Peers.Any(IsOfCore)));

    private static bool HasPlace(SimulatedNode node, Configuration members) =>
        members.Members.Any(member => member.Node is null && member.PeerAddress == node.Options.EffectivePeerAddress);

    // A place for a voter. Its node is a learner only until it has caught up.
    private static bool IsToBePromoted(SimulatedNode node, Configuration members) =>
        node.Loop?.Replica is { Raft.Id: var id } && members.MemberOf(id) is { Role: MemberRole.Learner, AutoPromote: true };

    // It still acts as a member although it was removed. The core must tell it, and it must stop.
    private bool IsGone(SimulatedNode node) => node is { IsUp: true, Loop: { Replica.Raft.Id: var id, Peers: var peers } } && !away.Contains(node) && context.Supervisor.IsSound(node)
        && Leader?.Loop?.Replica?.Raft is { } raft && raft.ConfigurationIndex <= raft.Commit && raft.Configuration.MemberOf(id) is null
        && Core.Any(other => other.Loop?.Replica is { Raft.Id: var member } && peers.HelloOf(member) is not null);

    private string? Leftover => Core.Where(node => !context.Supervisor.MayHaveFailed(node)).Select(LeftoverCheck.Of).FirstOrDefault(each => each is not null);

    private bool IsOfCore(string address) => Core.Any(node => node.Options.EffectivePeerAddress == address);

    private bool IsEqual(SimulatedNode? leader) =>
        leader?.Loop?.Replica?.Raft is { CommittedInTerm: true } raft && raft.Commit == raft.Last.Index
        && Core.All(node => node.Loop?.Replica?.Keyspace.Applied.Index == raft.Commit);

    private bool StatesAgree(string after)
    {
        var hashes = new List<(UInt128 State, uint Revisions)>();
        foreach (var node in Core)
        {
            var keyspace = node.Loop!.Replica!.Keyspace;
            using var view = keyspace.Pin();
            hashes.Add((view.HashOfState(), view.HashOfRevisions(default)));
            if ((DerivedStateCheck.OfMemory(keyspace, view) ?? DerivedStateCheck.OfTotals(view)) is { } difference)
                return Fail($"I25: after {after} node {node.Label} {difference}");
        }

        return hashes.Distinct().Count() == 1 || Fail($"I5: after {after} the core has applied the same log and holds different states");
    }

    private void KeepAway(SimulatedNode node, Random random)
    {
        context.Supervisor.KeepAway(node);
        switch (random.Next(3))
        {
            // A node that is down may be about to start over for a repair, which only a kill prevents.
            case var way when way == 0 || !node.IsUp:
                node.Kill();
                break;
            case 1:
                node.Pause();
                break;
            default:
                context.Network.Isolate(node.Host);
                break;
        }

        context.Note(node, "stays down permanently");
    }

    private string Busy => string.Join(", ", workloads.Where(each => !each.IsIdle).Select(each => each.Name));

    private bool Fail(string what)
    {
        violated($"liveness: {what}");
        return false;
    }

    private string Describe() => string.Join("; ", Core.Select(NodeSummary.Describe));
}
