using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Replica.Leases;

/// <summary>
/// The leader's countdown of all leases, from their full time to live or from the remaining time that an earlier leader wrote to the log
/// (a checkpoint). So no lease expires early, and changes of leader do not extend leases forever. Loop only.
/// </summary>
internal sealed class LeaseExpiry(
    RaftNode raft, KeyspaceStore keyspace, UnappliedLeases unapplied, CheckpointClock checkpoints, NodeClock clock, LeaseTuning tuning,
    ExpiryEstimator estimator, ExpiryWindow window, NodeMetrics measures, Func<Command, bool> propose)
{
    private const int CheckpointedAtOnce = 1000;
    private const int DamagedRetryMillis = 10_000;

    // Earlier releases may count from a checkpoint before they have applied its reset, which would end a short lease early.
    private const uint EarlyCheckpointsFeatureLevel = 4;

    private readonly Dictionary<long, ActiveLease> held = [];
    private readonly PriorityQueue<long, (long DueMillis, long Lease)> due = new();
    private readonly PriorityQueue<long, (long DueMillis, long Lease)> toCheckpoint = new();
    private readonly HashSet<long> endedWhileLoading = [];
    private readonly List<LeaseRemaining> resets = [];
    private Term term;
    private long termStartMillis;
    private long horizonMillis;
    private long loadedUpTo;

    private enum Stage
    {
        Resting,
        Loading,
        Counting,
    }

    private Stage stage;

    /// <summary>Whether this node counts every granted lease down, and none has run out. Looks at all leases.</summary>
    public bool IsSettled => stage == Stage.Counting && unapplied.IsEmpty && held.Values.All(lease => lease.DueMillis > clock.NowMillis);

    /// <summary>The leases belong to the store that this cluster follows. Their countdown begins with the takeover.</summary>
    public bool IsSuspended => keyspace.Following is { IsReadOnly: true };

    private bool Leads => raft.Role == RoleName.Leader && raft.Term == term && stage != Stage.Resting;

    /// <param name="renewedUntilMillis">All renewals from before this time were seen. A lease that is due later does not expire yet.</param>
    public void Tick(long renewedUntilMillis)
    {
        horizonMillis = renewedUntilMillis;
        if (!Leads)
            Rest();
        if (stage == Stage.Loading)
            Load();
        StartIfLeading();
        if (stage != Stage.Counting)
            return;
        RevokeExpired();
        Checkpoint();
        DropEndedFromQueue();
    }

    /// <summary>A new leader starts counting once it has applied what its predecessors did to leases.</summary>
    public void StartIfLeading()
    {
        if (stage != Stage.Resting || raft.Role != RoleName.Leader || IsSuspended || !unapplied.HasAppliedTermsBefore(raft.Term))
            return;
        checkpoints.Advance();
        (stage, term, termStartMillis, loadedUpTo) = (Stage.Loading, raft.Term, clock.NowMillis, 0);
        Load();
    }

    /// <summary>A reset takes effect when it is committed, so that renewals do not wait for the applier.</summary>
    public void Committed(CheckpointLeasesCommand checkpoint)
    {
        if (!Leads || checkpoint.Term != term.Value)
            return;
        foreach (var (number, seconds) in checkpoint.Leases)
        {
            if (seconds == 0 && held.TryGetValue(number, out var lease) && lease.IsResetting)
                (lease.IsResetting, lease.IsCheckpointed) = (false, false);
        }
    }

    /// <summary>Changes of leases, in log order, already visible to readers.</summary>
    public void Applied(IReadOnlyCollection<LeaseChange> changes)
    {
        if (!Leads)
            return;
        foreach (var change in changes)
        {
            if (change.ExpiryRefusedInTerm != 0)
                ExpiryRefused(change.Lease, change.ExpiryRefusedInTerm);
            else if (change.Now is { } now)
                Changed(now);
            else
                Ended(change.Lease);
        }

        RevokeExpired();
    }

    /// <summary>Moves expired leases on: from the countdown to the estimator, through the window, into the log.</summary>
    public void RevokeExpired()
    {
        // No lease is revoked while the alarm CORRUPT is raised.
        if (!Leads || stage != Stage.Counting || keyspace.Alarms.IsCorrupt)
            return;
        foreach (var expired in estimator.Take())
            window.Add(expired);
        ProposeRevocations();
        if (estimator.IsIdle && !window.IsFull)
            EstimateExpired();
    }

    /// <summary>Null if the answer has to wait. Call <see cref="ProposeResets"/> after a batch of requests.</summary>
    /// <param name="isCurrent">This leader was confirmed, and has seen every entry that was committed before the request.</param>
    public LeaseAnswer? Answer(LeaseQuestion question, bool isCurrent)
    {
        if (!Leads)
            return raft.Role == RoleName.Leader ? null : LeaseAnswer.AskAgain("This node is not the leader.");
        // Extending a lease is always safe; only the acknowledgement may have to wait. The queue keeps the old time until that comes.
        if (held.TryGetValue(question.Lease, out var lease) && question.Renews)
            (lease.DueMillis, lease.MayBeAbandoned) = (clock.NowMillis + (lease.TtlSeconds * 1000), false);
        if (!isCurrent || unapplied.Contains(question.Lease))
            return null;
        if (lease is null)
            return stage == Stage.Loading ? null : LeaseAnswer.NotFound(question.Lease);
        if (window.IsProposed(question.Lease))
            return question.Renews ? null : LeaseAnswer.Left(lease.TtlSeconds, 0);
        if (!question.Renews)
            return LeaseAnswer.Left(lease.TtlSeconds, Math.Clamp((lease.DueMillis - clock.NowMillis) / 1000, 0, lease.TtlSeconds));
        if (lease.IsCheckpointed)
        {
            // The renewal must be in the log before the holder hears of it, or the next leader could expire the lease.
            if (!lease.IsResetting)
                resets.Add(new LeaseRemaining(question.Lease, 0));
            lease.IsResetting = true;
            return null;
        }

        measures.LeasesRenewed.Add();
        return LeaseAnswer.Left(lease.TtlSeconds, lease.TtlSeconds);
    }

    public void ProposeResets()
    {
        if (resets.Count == 0)
            return;
        CoveragePoints.LeaseRenewedThroughTheLog.Hit();
        foreach (var some in resets.Chunk(CheckpointedAtOnce))
        {
            if (!propose(new CheckpointLeasesCommand(term.Value, [.. some])))
                Array.ForEach(some, reset => held[reset.Lease].IsResetting = false);
        }

        resets.Clear();
    }

    /// <summary>Forgets all leases. A leader loads them again at the next tick.</summary>
    public void Rest()
    {
        stage = Stage.Resting;
        held.Clear();
        due.Clear();
        toCheckpoint.Clear();
        window.Clear();
        endedWhileLoading.Clear();
    }

    private void Load()
    {
        using var view = keyspace.PinDetached();
        var leases = view.Leases(loadedUpTo, tuning.LoadedPerTick);
        foreach (var lease in leases)
        {
            loadedUpTo = lease.Lease;
            var outlivesTerms = checkpoints.PreviousTermMillis <= Math.Min(lease.TtlSeconds * 1000, tuning.CheckpointedAboveMillis) + 1000;
            if (!held.ContainsKey(lease.Lease) && !endedWhileLoading.Contains(lease.Lease))
                Track(lease, mayBeAbandoned: outlivesTerms && keyspace.FeatureLevel >= EarlyCheckpointsFeatureLevel);
        }

        if (leases.Count < tuning.LoadedPerTick)
        {
            stage = Stage.Counting;
            endedWhileLoading.Clear();
        }
    }

    private void Changed(GrantedLease now)
    {
        if (held.TryGetValue(now.Lease, out var lease))
            lease.IsCheckpointed |= now.RemainingSeconds > 0; // The checkpoint may have been meant for an earlier lease with this id.
        else
            Track(now, mayBeAbandoned: false);
    }

    private void Ended(long lease)
    {
        held.Remove(lease);
        window.Release(lease);
        if (stage == Stage.Loading)
            endedWhileLoading.Add(lease);
    }

    private void ExpiryRefused(long lease, ulong inTerm)
    {
        if (inTerm == term.Value && window.Release(lease))
            CountDownAgain(lease);
    }

    private void Track(GrantedLease granted, bool mayBeAbandoned)
    {
        var lease = new ActiveLease(granted.TtlSeconds)
        {
            DueMillis = clock.NowMillis + checkpoints.RemainingMillisOf(granted),
            IsCheckpointed = granted.RemainingSeconds > 0,
            MayBeAbandoned = mayBeAbandoned,
        };
        CoveragePoints.LeaseCountedFromWhatWasWrittenDown.HitIf(lease.IsCheckpointed);
        held.Add(granted.Lease, lease);
        due.Enqueue(granted.Lease, (lease.DueMillis, granted.Lease));
        if (NeedsCheckpoints(lease))
            toCheckpoint.Enqueue(granted.Lease, (clock.NowMillis + (mayBeAbandoned ? 0 : tuning.CheckpointEveryMillis), granted.Lease));
    }

    private bool NeedsCheckpoints(ActiveLease lease) => lease.MayBeAbandoned || lease.TtlSeconds * 1000 > tuning.CheckpointedAboveMillis;

    /// <summary>Revoked leases would otherwise stay in the queue for their whole time to live.</summary>
    private void DropEndedFromQueue()
    {
        if (due.Count <= (2 * held.Count) + CheckpointedAtOnce)
            return;
        due.Clear();
        due.EnqueueRange(held.Select(each => (each.Key, (each.Value.DueMillis, each.Key))));
    }

    private void ProposeRevocations()
    {
        while (window.TryTake(out var expired))
        {
            var (number, lease, cost) = expired;
            if (held.GetValueOrDefault(number) != lease)
                continue;
            if (cost == ExpiryEstimator.Damaged)
                lease.DueMillis = Math.Max(lease.DueMillis, clock.NowMillis + DamagedRetryMillis);
            if (lease.DueMillis > horizonMillis)
            {
                CountDownAgain(number);
                continue;
            }

            if (!propose(new RevokeLeaseCommand(number, term.Value)))
            {
                window.Add(expired);
                return;
            }

            CoveragePoints.LeaseFoundOver.Hit();
            measures.LeasesExpired.Add();
            window.Proposed(expired);
        }
    }

    private void EstimateExpired()
    {
        List<ExpiredLease>? expired = null;
        while ((expired?.Count ?? 0) < tuning.RevokingMax && due.TryPeek(out var number, out var at) && at.DueMillis <= horizonMillis)
        {
            due.Dequeue();
            if (!held.TryGetValue(number, out var lease) || lease.IsExpiring)
                continue;
            lease.IsExpiring = lease.DueMillis <= horizonMillis;
            if (lease.IsExpiring)
                (expired ??= []).Add(new ExpiredLease(number, lease));
            else
                CountDownAgain(number);
        }

        if (expired is not null)
            estimator.Begin(expired);
    }

    private void CountDownAgain(long number)
    {
        var lease = held[number];
        lease.IsExpiring = false;
        due.Enqueue(number, (lease.DueMillis, number));
    }

    private void Checkpoint()
    {
        List<LeaseRemaining>? remaining = null;
        while (toCheckpoint.TryPeek(out var number, out var at) && at.DueMillis <= clock.NowMillis && (remaining?.Count ?? 0) < CheckpointedAtOnce)
        {
            toCheckpoint.Dequeue();
            if (!held.TryGetValue(number, out var lease) || !NeedsCheckpoints(lease))
                continue;
            // At doubling intervals, so that about half of a short term is in the log even if every member restarts.
            var intervalMillis = lease.MayBeAbandoned ? Math.Max(1000, clock.NowMillis - termStartMillis) : long.MaxValue;
            toCheckpoint.Enqueue(number, (clock.NowMillis + Math.Min(intervalMillis, tuning.CheckpointEveryMillis), number));

            // Rounded up: the log may give a lease a second too much, but never too little. 0 would mean the full time.
            var seconds = Math.Max(1, (lease.DueMillis - clock.NowMillis + 999) / 1000);
            if ((seconds < lease.TtlSeconds || lease.MayBeAbandoned) && !lease.IsResetting && !window.IsProposed(number) && !unapplied.Contains(number))
                (remaining ??= []).Add(new LeaseRemaining(number, seconds));
        }

        if (remaining is not null && propose(new CheckpointLeasesCommand(term.Value, [.. remaining])))
        {
            CoveragePoints.LeaseTimeWrittenDown.Hit();
            // From now on a renewal must go through the log, although this entry is not applied yet.
            foreach (var (number, _) in remaining)
                held[number].IsCheckpointed = true;
        }
    }
}
