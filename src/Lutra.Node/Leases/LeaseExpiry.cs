using Lutra.Keyspace;
using Lutra.Keyspace.Commands;
using Lutra.Node.Metrics;
using Lutra.Raft;

namespace Lutra.Node.Leases;

/// <summary>
/// Expires leases. Only the leader counts them down, from their full time to live or from the remaining time that an earlier leader wrote
/// to the log. So no lease expires early, and changes of leader do not extend leases forever. Loop only.
/// </summary>
internal sealed class LeaseExpiry(RaftNode raft, KeyspaceStore keyspace, NodeClock clock, LeaseTuning tuning, NodeMetrics measures, Func<Command, bool> propose)
{
    private const int CheckpointedAtOnce = 1000;

    private readonly Dictionary<long, ActiveLease> held = [];
    private readonly PriorityQueue<long, (long DueMillis, long Lease)> due = new();
    private readonly PriorityQueue<long, (long DueMillis, long Lease)> toCheckpoint = new();
    private readonly HashSet<long> revoking = [];
    private readonly HashSet<long> endedWhileLoading = [];
    private readonly List<(LeaseQuestion Question, Action<LeaseAnswer> Answer)> waiting = [];
    private Term term;
    private long loadedUpTo;

    private enum Stage
    {
        Resting,
        Loading,
        Counting,
    }

    private Stage stage;

    public int Count => held.Count;

    public void Tick()
    {
        if (raft.Role != RoleName.Leader || !raft.CommittedInTerm || raft.Term != term)
            Rest();
        if (raft.Role != RoleName.Leader || !raft.CommittedInTerm)
            return;
        if (stage == Stage.Resting)
            (stage, term, loadedUpTo) = (Stage.Loading, raft.Term, 0);
        if (stage == Stage.Loading)
            Load();
        if (stage != Stage.Counting)
            return;
        AnswerWaiting();
        RevokeExpired();
        Checkpoint();
    }

    /// <summary>Changes of leases, in log order, already visible to readers.</summary>
    public void Applied(IReadOnlyList<LeaseChange> changes)
    {
        if (stage == Stage.Resting)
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

        AnswerWaiting();
        if (stage == Stage.Counting)
            RevokeExpired();
    }

    /// <summary>The caller has confirmed that this node leads and has applied everything committed before the request.</summary>
    public void Ask(LeaseQuestion question, Action<LeaseAnswer> answer)
    {
        if (Answer(question) is { } known)
            answer(known);
        else
            waiting.Add((question, answer));
    }

    // Null: the answer needs a lease that is still being loaded or an entry that is not applied yet.
    private LeaseAnswer? Answer(LeaseQuestion question)
    {
        if (raft.Role != RoleName.Leader || raft.Term != term || stage == Stage.Resting)
            return raft.Role == RoleName.Leader && raft.CommittedInTerm ? null : LeaseAnswer.AskAgain("This node is not the leader.");
        if (!held.TryGetValue(question.Lease, out var lease))
            return stage == Stage.Loading ? null : LeaseAnswer.NotFound(question.Lease);
        if (revoking.Contains(question.Lease))
            return question.Renews ? null : LeaseAnswer.Left(lease.TtlSeconds, 0);
        if (!question.Renews)
            return LeaseAnswer.Left(lease.TtlSeconds, Math.Max(0, lease.DueMillis - clock.NowMillis) / 1000);
        if (lease.IsCheckpointed)
        {
            // The renewal must be in the log before the holder hears of it, or the next leader could expire the lease.
            if (!lease.IsResetting && propose(new CheckpointLeasesCommand(term.Value, [new LeaseRemaining(question.Lease, 0)])))
            {
                CoveragePoints.LeaseRenewedThroughTheLog.Hit();
                lease.IsResetting = true;
            }

            return null;
        }

        Renew(lease);
        return LeaseAnswer.Left(lease.TtlSeconds, lease.TtlSeconds);
    }

    private void AnswerWaiting()
    {
        if (waiting.Count == 0)
            return;
        (LeaseQuestion Question, Action<LeaseAnswer> Answer)[] asked = [.. waiting];
        waiting.Clear();
        foreach (var (question, answer) in asked)
            Ask(question, answer);
    }

    private void Load()
    {
        using (var view = keyspace.Pin())
        {
            var leases = view.Leases(loadedUpTo, tuning.LoadedPerTick);
            foreach (var lease in leases)
            {
                loadedUpTo = lease.Lease;
                if (!held.ContainsKey(lease.Lease) && !endedWhileLoading.Contains(lease.Lease))
                    Track(lease);
            }

            if (leases.Count < tuning.LoadedPerTick)
            {
                stage = Stage.Counting;
                endedWhileLoading.Clear();
            }
        }

        AnswerWaiting();
    }

    private void Rest()
    {
        if (stage == Stage.Resting && waiting.Count == 0)
            return;
        stage = Stage.Resting;
        held.Clear();
        due.Clear();
        toCheckpoint.Clear();
        revoking.Clear();
        endedWhileLoading.Clear();
        AnswerWaiting();
    }

    private void Changed(GrantedLease now)
    {
        if (!held.TryGetValue(now.Lease, out var lease))
        {
            Track(now);
            return;
        }

        // The remaining time in the log came from this leader, except after a renewal, which starts the full time again.
        lease.IsCheckpointed = now.RemainingSeconds > 0;
        if (lease.IsCheckpointed || !lease.IsResetting)
            return;
        lease.IsResetting = false;
        Renew(lease);
    }

    private void Ended(long lease)
    {
        held.Remove(lease);
        revoking.Remove(lease);
        if (stage == Stage.Loading)
            endedWhileLoading.Add(lease);
    }

    private void ExpiryRefused(long lease, ulong inTerm)
    {
        if (inTerm == term.Value && revoking.Remove(lease))
            due.Enqueue(lease, (clock.NowMillis, lease));
    }

    private void Track(GrantedLease granted)
    {
        var seconds = granted.RemainingSeconds > 0 ? granted.RemainingSeconds : granted.TtlSeconds;
        var lease = new ActiveLease(granted.TtlSeconds) { DueMillis = clock.NowMillis + (seconds * 1000), IsCheckpointed = granted.RemainingSeconds > 0 };
        CoveragePoints.LeaseCountedFromWhatWasWrittenDown.HitIf(lease.IsCheckpointed);
        held.Add(granted.Lease, lease);
        due.Enqueue(granted.Lease, (lease.DueMillis, granted.Lease));
        if (granted.TtlSeconds * 1000 > tuning.CheckpointedAboveMillis)
            toCheckpoint.Enqueue(granted.Lease, (clock.NowMillis + tuning.CheckpointEveryMillis, granted.Lease));
    }

    // The queue keeps the old time; the entry is requeued when that time comes.
    private void Renew(ActiveLease lease)
    {
        measures.LeasesRenewed.Add();
        lease.DueMillis = clock.NowMillis + (lease.TtlSeconds * 1000);
    }

    private void RevokeExpired()
    {
        // No lease is revoked while the alarm CORRUPT is raised.
        if (keyspace.Alarms.IsCorrupt)
            return;
        CoveragePoints.ManyLeasesEndAtOnce.HitIf(revoking.Count >= tuning.RevokingMax);
        while (revoking.Count < tuning.RevokingMax && due.TryPeek(out var number, out var at) && at.DueMillis <= clock.NowMillis)
        {
            if (held.TryGetValue(number, out var lease) && !revoking.Contains(number))
            {
                if (lease.DueMillis > clock.NowMillis)
                {
                    due.EnqueueDequeue(number, (lease.DueMillis, number));
                    continue;
                }

                if (!propose(new RevokeLeaseCommand(number, term.Value)))
                    return;
                CoveragePoints.LeaseFoundOver.Hit();
                measures.LeasesExpired.Add();
                revoking.Add(number);
            }

            due.Dequeue();
        }
    }

    private void Checkpoint()
    {
        List<LeaseRemaining>? remaining = null;
        while (toCheckpoint.TryPeek(out var number, out var at) && at.DueMillis <= clock.NowMillis && (remaining?.Count ?? 0) < CheckpointedAtOnce)
        {
            toCheckpoint.Dequeue();
            if (!held.TryGetValue(number, out var lease))
                continue;
            toCheckpoint.Enqueue(number, (clock.NowMillis + tuning.CheckpointEveryMillis, number));

            // Rounded up: the log may give a lease a second too much, but never too little. 0 would mean the full time.
            var seconds = Math.Max(1, (lease.DueMillis - clock.NowMillis + 999) / 1000);
            if (seconds < lease.TtlSeconds && !lease.IsResetting && !revoking.Contains(number))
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

    private sealed class ActiveLease(long ttlSeconds)
    {
        public long TtlSeconds => ttlSeconds;

        public long DueMillis { get; set; }

        /// <summary>The log contains a remaining time below the full time to live.</summary>
        public bool IsCheckpointed { get; set; }

        /// <summary>A renewal is on its way into the log.</summary>
        public bool IsResetting { get; set; }
    }
}
