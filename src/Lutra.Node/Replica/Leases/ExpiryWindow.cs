using Lutra.Keyspace.Reads;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;

namespace Lutra.Node.Replica.Leases;

/// <summary>
/// Limits the expiries that the leader has proposed and the members have not yet applied, as the write window does for clients. Each class
/// of size has its own queue and room, so small leases pass large ones and cannot starve them. Loop only.
/// </summary>
/// <param name="hold">How long room stays taken for the slowest member.</param>
internal sealed class ExpiryWindow(LeaseTuning tuning, NodeClock clock, Func<TimeSpan> hold)
{
    private readonly SizeClass[] classes = [new(RevocationEstimate.CheapCost), new(tuning.RevokingCostMax / 16), new(tuning.RevokingCostMax - 1), new(long.MaxValue)];
    private readonly Dictionary<long, long> proposedCosts = [];
    private readonly PriorityQueue<long, long> heldCosts = new();

    /// <summary>So many small leases wait that no further lease could pass them.</summary>
    public bool IsFull => classes[0].Waiting.Count >= tuning.RevokingMax;

    /// <summary>The leases that wait because of their size.</summary>
    public int PacedCount => classes.Skip(1).Sum(static size => size.Waiting.Count);

    public bool IsProposed(long lease) => proposedCosts.ContainsKey(lease);

    public void Add(in ExpiredLease lease) => ClassOf(lease.Cost).Waiting.Enqueue(lease);

    /// <summary>Removes the next lease for which there is room from its queue.</summary>
    public bool TryTake(out ExpiredLease lease)
    {
        while (heldCosts.TryPeek(out _, out var untilMillis) && untilMillis <= clock.NowMillis)
            Count(heldCosts.Dequeue(), -1);
        foreach (var size in classes)
        {
            CoveragePoints.ManyLeasesEndAtOnce.HitIf(size.Leases >= tuning.RevokingMax);
            if (size.Leases < tuning.RevokingMax && size.Cost < tuning.RevokingCostMax && size.Waiting.TryDequeue(out lease))
                return true;
        }

        lease = default;
        return false;
    }

    public void Proposed(in ExpiredLease lease)
    {
        proposedCosts.Add(lease.Number, lease.Cost);
        Count(lease.Cost, 1);
    }

    /// <summary>The lease has ended, or its expiry was refused. False if none was proposed.</summary>
    public bool Release(long lease)
    {
        if (!proposedCosts.Remove(lease, out var cost))
            return false;
        heldCosts.Enqueue(cost, clock.NowMillis + (cost > RevocationEstimate.CheapCost ? (long)hold().TotalMilliseconds : 0));
        return true;
    }

    public void Clear()
    {
        proposedCosts.Clear();
        heldCosts.Clear();
        foreach (var size in classes)
        {
            size.Waiting.Clear();
            (size.Leases, size.Cost) = (0, 0);
        }
    }

    private void Count(long cost, int leases)
    {
        var size = ClassOf(cost);
        size.Leases += leases;
        size.Cost += leases * cost;
    }

    private SizeClass ClassOf(long cost) => classes.First(size => cost <= size.LeaseCostMax);

    private sealed record SizeClass(long LeaseCostMax)
    {
        public Queue<ExpiredLease> Waiting { get; } = new();

        /// <summary>The leases that take room.</summary>
        public int Leases { get; set; }

        public long Cost { get; set; }
    }
}
