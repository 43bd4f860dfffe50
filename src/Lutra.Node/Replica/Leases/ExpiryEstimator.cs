using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Node.Replica.Leases;

/// <summary>Estimates the cost of expired leases, one batch at a time, so that the loop does not wait for the tables. Loop only, except the step.</summary>
/// <param name="completed">Called on the stage's thread when there is a batch to take.</param>
internal sealed class ExpiryEstimator(KeyspaceStore keyspace, IScheduler scheduler, NodeClock clock, long costMax, Action completed) : IStage
{
    /// <summary>In place of a cost: the only copy of the lease's keys is damaged, so its revocation would stop the node.</summary>
    public const long Damaged = -1;

    private const int SliceBudget = 1024;

    // Leases must also expire while this node's disk hangs.
    private const int TimeoutMillis = 5000;

    private readonly ReadAhead ahead = new(keyspace.Tables, scheduler.Ready);
    private ReadWindow window = new();
    private volatile Batch? current;

    public string Name => "expiry estimator";

    public StageKind Kind => StageKind.Dedicated;

    public bool IsIdle => current is null;

    public void Begin(List<ExpiredLease> leases)
    {
        current = new Batch(leases, clock.NowMillis + TimeoutMillis);
        scheduler.Ready(this);
    }

    /// <summary>The batch with its costs; empty while it is incomplete. Leases that were not estimated in time count as large.</summary>
    public IEnumerable<ExpiredLease> Take()
    {
        if (current is not { } batch || (!batch.IsComplete && clock.NowMillis < batch.DeadlineMillis))
            return [];
        current = null;
        return batch.Results(costMax);
    }

    public bool Step()
    {
        if (window.IsLoading || current is not { IsComplete: false } batch)
            return false;
        if (ahead.IsNeeded && !batch.IsReadAhead && TryReadAhead(batch))
            return false;
        using var history = keyspace.Hold();
        for (var spent = 0L; spent < costMax && !batch.IsComplete;)
        {
            var cost = CostOf(batch.Next, history);
            batch.Add(cost);
            spent += cost;
        }

        if (batch.IsComplete)
            completed();
        return !batch.IsComplete;
    }

    private bool TryReadAhead(Batch batch)
    {
        batch.IsReadAhead = true;
        window = ahead.WindowOf(batch.Remaining.Select(static lease => CacheProbes.OfRevocation(lease.Number)));
        return ahead.TryLoad(window, () => scheduler.Ready(this));
    }

    private long CostOf(long lease, HistoryHold history)
    {
        try
        {
            using var view = history.Pin().Renewable();
            if (keyspace.Configuration.Members.Length == 1 && !IsIntact(view, lease))
                return Damaged;
            var estimate = new RevocationEstimate(lease, costMax);
            for (long budget = SliceBudget; !estimate.IsDone; budget = SliceBudget)
                estimate.Read(view, DiscardingSink.Instance, ref budget, memoryBytesMax: 0);
            return estimate.Cost;
        }
        catch (Exception failure) when (failure is DiskException or LutraException)
        {
            // The applier reads the same keys, and reports a corrupt table.
            return costMax;
        }
    }

    private static bool IsIntact(TableView view, long lease)
    {
        try
        {
            WriteProbe.Read(view, new RevokeLeaseCommand(lease), idempotencyKey: null, isDamageKnown: false);
            return true;
        }
        catch (DamagedFileException damage)
        {
            view.ReportDamage(damage);
            return false;
        }
    }

    private sealed class Batch(List<ExpiredLease> leases, long deadlineMillis)
    {
        private readonly long[] costs = new long[leases.Count];
        private volatile int done;

        public long DeadlineMillis => deadlineMillis;

        public bool IsComplete => done == leases.Count;

        public bool IsReadAhead { get; set; }

        public IEnumerable<ExpiredLease> Remaining => leases.Skip(done);

        public long Next => leases[done].Number;

        public void Add(long cost)
        {
            costs[done] = cost;
            done++;
        }

        public IEnumerable<ExpiredLease> Results(long unknownCost) => leases.Select((lease, at) => lease with { Cost = at < done ? costs[at] : unknownCost });
    }
}
