using Lutra.Keyspace.Reads;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Loop;
using Lutra.Raft;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// I12 by its cause. The newest leader counts down every lease of its tables. It gives each at least the time that the last acknowledged
/// renewal promised, and so would any other node if it became the leader. A client would notice a countdown that is too short only if that
/// node led and the client stayed silent until the end, because the next renewal repairs it.
/// </summary>
/// <param name="clockRateMax">The highest factor by which a node's clock may run faster than virtual time.</param>
internal sealed class LeaseCountdownCheck(SimulatedCluster cluster, InvariantChecker invariants, double clockRateMax)
{
    // Clocks are read in whole milliseconds.
    private const double ClockErrorSeconds = 0.01;
    private const int LeasesMax = 100;

    private static readonly TimeSpan interval = TimeSpan.FromSeconds(1);

    // The last acknowledged renewal of each lease that may still be alive. No workload that renews leases uses an id twice.
    private readonly SortedDictionary<long, Renewal> renewals = [];
    private (Term LeaderTerm, TimeSpan At) last;

    /// <summary>It is noted after the current event, because what the leader commits in that event is not on record before.</summary>
    public void Renewed(long lease, TimeSpan sentAt) => cluster.Scheduler.After(TimeSpan.Zero, () =>
    {
        if (!renewals.TryGetValue(lease, out var known) || known.SentAt < sentAt)
            renewals[lease] = new Renewal(sentAt, invariants.CommittedLog.Last);
    });

    /// <summary>Checks once a second, and after each election, before renewals have set the new leader's countdowns anew.</summary>
    public void Check()
    {
        if (invariants.NewestLeaderTerm == last.LeaderTerm && cluster.Scheduler.Now < last.At + interval)
            return;
        last = (invariants.NewestLeaderTerm, cluster.Scheduler.Now);
        foreach (var node in cluster.Nodes)
        {
            if (node.Loop?.Replica is { Keyspace.Counts.Leases: > 0 } replica)
                node.Disk.Faults.Inspect(() => Check(node, replica));
        }
    }

    private void Check(SimulatedNode node, RunningReplica replica)
    {
        using var view = replica.Keyspace.Pin();

        // A deposed leader knows nothing of the renewals since.
        if (replica.Raft.Role == RoleName.Leader && replica.Raft.Term == invariants.NewestLeaderTerm)
        {
            foreach (var lease in view.Leases(0, LeasesMax))
                Report(node, lease, replica.State.Leases.Peek(lease.Lease) is { } countdown ? DifferenceOf(lease, countdown) : null);
        }

        // The loop hears of the changes of leases a moment after readers can see them.
        if (replica.Raft.Log.Applied != view.Applied.Index)
            return;
        foreach (var (number, renewal) in renewals.Where(each => each.Value.Committed <= view.Applied.Index).ToArray())
        {
            if (view.Lease(number) is not { } lease)
                renewals.Remove(number);
            else if (replica.State.Leases.InheritedMillisOf(lease) / 1000.0 is var seconds && seconds < PromisedSeconds(lease, renewal))
                Report(node, lease, $"would get {seconds:F1} s, {Promise(lease, renewal)}");
        }
    }

    private string? DifferenceOf(GrantedLease lease, LeaseAnswer countdown)
    {
        if (countdown.Error is not null)
            return "has no countdown";
        if (countdown.TtlSeconds != lease.TtlSeconds || countdown.RemainingSeconds > lease.TtlSeconds)
            return $"was granted for {lease.TtlSeconds} s, but has {countdown.RemainingSeconds} of {countdown.TtlSeconds} s left";

        // The countdown is rounded down to seconds.
        return renewals.TryGetValue(lease.Lease, out var renewal) && countdown.RemainingSeconds + 1 <= PromisedSeconds(lease, renewal)
            ? $"has {countdown.RemainingSeconds} s left, {Promise(lease, renewal)}"
            : null;
    }

    private double PromisedSeconds(GrantedLease lease, Renewal renewal) =>
        lease.TtlSeconds - ((cluster.Scheduler.Now - renewal.SentAt).TotalSeconds * clockRateMax) - ClockErrorSeconds;

    private string Promise(GrantedLease lease, Renewal renewal) =>
        $"although its renewal at {renewal.SentAt} promises {PromisedSeconds(lease, renewal):F1} s";

    private void Report(SimulatedNode node, GrantedLease lease, string? difference)
    {
        if (difference is not null)
            invariants.Fail("I12 no countdown of a lease is too short", $"on node {node.Label}, lease {lease.Lease} {difference}");
    }

    /// <param name="Committed">What was committed when the renewal was acknowledged. A node that lacks it cannot be elected.</param>
    private readonly record struct Renewal(TimeSpan SentAt, LogIndex Committed);
}
