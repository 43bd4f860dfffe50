using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Leases;

/// <summary>
/// Follows the leases in the log and, on the leader, answers requests about them and expires them. Only a leader that was confirmed after a
/// request arrived may answer it: a deposed one could renew a lease that its successor expires. Loop only.
/// </summary>
internal sealed class Lessor
{
    // Requests share a response, so one that waits for the applier is sent back before it holds up the others.
    private const int WaitingTicksMax = 2;

    private readonly RaftNode raft;
    private readonly NodeClock clock;
    private readonly NodeClock? testClock;
    private readonly LeaseTuning tuning;
    private readonly UnappliedLeases unapplied = new();
    private readonly CheckpointClock checkpoints;
    private readonly ExpiryWindow window;
    private readonly LeaseExpiry expiry;
    private readonly Dictionary<ulong, Batch> confirming = [];
    private readonly List<Batch> waiting = [];

    /// <param name="hold">See <see cref="ExpiryWindow"/>.</param>
    public Lessor(ReplicaContext context, RaftNode raft, KeyspaceStore keyspace, Func<Command, bool> propose, Func<TimeSpan> hold)
    {
        (this.raft, clock, tuning) = (raft, context.Node.Clock, context.Options.Tuning.Leases);
        checkpoints = new CheckpointClock(raft, clock, context.Options.HeartbeatIntervalMillis);
        window = new ExpiryWindow(tuning, clock, hold);
        var estimator = new ExpiryEstimator(keyspace, context.Node.Scheduler, clock, tuning.RevokingCostMax, () => context.OnLoop(Estimated));
        testClock = tuning.Time is { } time ? new NodeClock(time) : null;
        expiry = new LeaseExpiry(
            raft, keyspace, unapplied, checkpoints, testClock ?? clock, tuning, estimator, window, context.Metrics, propose);
    }

    /// <inheritdoc cref="ExpiryWindow.PacedCount"/>
    public int PacedExpiries => window.PacedCount;

    /// <inheritdoc cref="LeaseExpiry.IsSettled"/>
    public bool IsSettled => expiry.IsSettled;

    /// <summary>The countdown of a lease, without a confirmation that this node still leads. Null while it is not known.</summary>
    public LeaseAnswer? Peek(long lease) => expiry.Answer(new LeaseQuestion(lease, Renews: false), isCurrent: true);

    /// <summary>The time that this node would give a lease if it became the leader now.</summary>
    public long InheritedMillisOf(in GrantedLease lease) => checkpoints.RemainingMillisOf(lease);

    /// <param name="read">A number for the read index that confirms this leader.</param>
    public void Ask(ulong read, IReadOnlyList<LeaseQuestion> questions, Action<LeaseAnswer[]> answered)
    {
        confirming.Add(read, new Batch(questions, clock.NowMillis, answered));
        raft.RequestRead(read);
    }

    /// <summary>False if the read index was not requested by <see cref="Ask"/>.</summary>
    public bool Confirmed(ReadAnswer answer)
    {
        if (!confirming.Remove(answer.Read, out var batch))
            return false;
        batch.Index = answer.Index;
        if (!TryAnswer(batch))
            waiting.Add(batch);
        return true;
    }

    public void Committed(IReadOnlyList<Entry> entries)
    {
        for (var at = 0; at < entries.Count; at++)
        {
            if (unapplied.Add(entries[at]) is CheckpointLeasesCommand checkpoint)
                expiry.Committed(checkpoint);
        }

        AnswerWaiting();
    }

    /// <summary>Changes of leases, in log order, already visible to readers. Precedes <see cref="Applied"/> for the same entries.</summary>
    public void Changed(IReadOnlyCollection<LeaseChange> changes)
    {
        foreach (var change in changes)
            checkpoints.Applied(change);
        expiry.Applied(changes);
    }

    public void Applied(LogIndex upTo)
    {
        unapplied.Applied(upTo);
        expiry.StartIfLeading();
        AnswerWaiting();
    }

    /// <summary>A received state has replaced the leases.</summary>
    public void Installed(LogIndex index)
    {
        checkpoints.Clear();
        expiry.Rest();
        unapplied.Applied(index);
    }

    /// <param name="drainedUntilMillis">Renewals that reached any member before this time have been passed to <see cref="Ask"/>.</param>
    public void Tick(long drainedUntilMillis)
    {
        checkpoints.Advance();
        if (expiry.IsSuspended)
        {
            checkpoints.Clear();
            expiry.Rest();
        }

        foreach (var batch in confirming.Values.Concat(waiting))
            drainedUntilMillis = Math.Min(drainedUntilMillis, batch.ArrivedMillis);
        expiry.Tick(testClock?.NowMillis ?? Math.Max(drainedUntilMillis, clock.NowMillis - tuning.PostponedMillisMax));
        foreach (var batch in waiting)
            batch.WaitedTicks++;
        AnswerWaiting();
    }

    private void Estimated() => expiry.RevokeExpired();

    private void AnswerWaiting()
    {
        if (waiting.Count > 0)
            waiting.RemoveAll(TryAnswer);
    }

    private bool TryAnswer(Batch batch)
    {
        var isCurrent = batch.Index <= unapplied.Committed.Index;
        var isComplete = true;
        for (var at = 0; at < batch.Answers.Length; at++)
            isComplete &= (batch.Answers[at] ??= expiry.Answer(batch.Questions[at], isCurrent)) is not null;
        expiry.ProposeResets();
        if (!isComplete && batch.WaitedTicks < WaitingTicksMax)
            return false;
        batch.Answered(Array.ConvertAll(batch.Answers, answer => answer ?? LeaseAnswer.AskAgain("The leader has not applied the lease's last change yet.")));
        return true;
    }

    private sealed record Batch(IReadOnlyList<LeaseQuestion> Questions, long ArrivedMillis, Action<LeaseAnswer[]> Answered)
    {
        public LeaseAnswer?[] Answers { get; } = new LeaseAnswer?[Questions.Count];

        /// <summary>The confirmed read index; null if it was refused.</summary>
        public LogIndex? Index { get; set; }

        public int WaitedTicks { get; set; }
    }
}
