using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Raft;

namespace Lutra.Node.Replica.Requests;

/// <summary>
/// Linearizable reads. All reads that arrive during a step share one read index and wait until this node has applied it. Refused requests
/// for a read index are repeated until the read's deadline. Loop only.
/// </summary>
internal sealed class Reads(RaftNode raft, NodeClock clock, LutraNodeOptions options, RequestNumbers numbers)
{
    private readonly Dictionary<ulong, (List<ClientRead> Reads, long SinceMillis)> confirming = [];
    private readonly PriorityQueue<(ulong Read, List<ClientRead> Reads), ulong> applying = new();
    private readonly List<ulong> overdue = [];
    private readonly List<ClientRead> refused = [];
    private List<ClientRead> gathering = [];
    private LogIndex applied;

    public void Submit(ClientRead read) => gathering.Add(read);

    /// <summary>Called after each batch of inputs: requests one read index for all gathered reads.</summary>
    public void Flush()
    {
        if (gathering.Count == 0 || raft.Leader is null)
            return;
        var reads = gathering;
        gathering = [];
        Ask(reads);
    }

    public void Answer(ReadAnswer answer)
    {
        if (!confirming.Remove(answer.Read, out var asked))
            return;
        var reads = asked.Reads;
        if (answer.Index is not { } index)
        {
            CoveragePoints.ReadIndexRefused.Hit();
            refused.AddRange(reads); // Asked for again at the next tick.
        }
        else if (reads.Count == 0)
            LowerEarlier(answer.Read, index);
        else if (index <= applied)
            Ready(reads);
        else
        {
            CoveragePoints.ReadWaitsForApply.Hit();
            applying.Enqueue((answer.Read, reads), index.Value);
        }
    }

    /// <summary>Readers now see everything up to <paramref name="upTo"/>.</summary>
    public void Applied(LogIndex upTo)
    {
        applied = upTo;
        while (applying.TryPeek(out _, out var index) && index <= upTo.Value)
            Ready(applying.Dequeue().Reads);
    }

    /// <summary>
    /// Ends reads that timed out and repeats requests for a read index that were refused or are unanswered for an election timeout.
    /// </summary>
    public void Tick(long nowMillis)
    {
        foreach (var (read, asked) in confirming)
        {
            if (nowMillis - asked.SinceMillis >= options.ElectionTimeoutMillis)
                overdue.Add(read);
        }

        AskAgain();
        gathering.AddRange(refused);
        refused.Clear();
        EndOverdue(gathering, nowMillis);

        // A read index may be an entry that never arrives here, or one that the leader has only offered and that is never committed.
        if (applied >= raft.Commit)
            EndWaiting(nowMillis, "The read timed out waiting for entries from the leader. Try another node.");
        if (raft.Leader is not null && applying.TryPeek(out _, out var index) && index > raft.Commit.Value)
            Ask([]);
    }

    /// <summary>Ends the reads that have timed out while waiting for a stalled applier. They wait longer for one that makes progress.</summary>
    public void EndUnapplied(long nowMillis) =>
        EndWaiting(nowMillis, "This node has stopped applying committed entries. Try another node.");

    /// <summary>Repeats unanswered requests with the new leader.</summary>
    public void LeaderChanged()
    {
        overdue.AddRange(confirming.Keys);
        AskAgain();
    }

    public void Stop()
    {
        LeaderChanged();
        gathering.AddRange(refused);
        refused.Clear();
        while (applying.TryDequeue(out var waiting, out _))
            gathering.AddRange(waiting.Reads);
        foreach (var read in gathering)
            read.Failed(LutraError.Stopped, "The node is stopping.");
        gathering.Clear();
    }

    private void EndWaiting(long nowMillis, string message)
    {
        while (applying.TryPeek(out var oldest, out _) && oldest.Reads.TrueForAll(read => read.DeadlineMillis <= nowMillis))
        {
            foreach (var read in applying.Dequeue().Reads)
                read.Failed(LutraError.Unavailable, message);
        }
    }

    private void Ask(List<ClientRead> reads)
    {
        var read = numbers.Next();
        confirming.Add(read, (reads, clock.NowMillis));
        raft.RequestRead(read);
    }

    /// <summary>A read index also serves every read that was requested before it.</summary>
    private void LowerEarlier(ulong read, LogIndex index)
    {
        var all = applying.UnorderedItems.ToArray();
        applying.Clear();
        foreach (var (waiting, awaited) in all)
            applying.Enqueue(waiting, unchecked((long)(read - waiting.Read)) > 0 ? Math.Min(awaited, index.Value) : awaited);
        Applied(applied);
    }

    private void AskAgain()
    {
        CoveragePoints.ReadAskedAgain.HitIf(overdue.Count > 0);
        // In the original order, so that simulator runs are repeatable.
        overdue.Sort();
        foreach (var read in overdue)
        {
            gathering.AddRange(confirming[read].Reads);
            confirming.Remove(read);
        }

        overdue.Clear();
    }

    private static void Ready(List<ClientRead> reads)
    {
        foreach (var read in reads)
            read.Ready();
    }

    private void EndOverdue(List<ClientRead> reads, long nowMillis)
    {
        for (var at = reads.Count - 1; at >= 0; at--)
        {
            if (reads[at].DeadlineMillis > nowMillis)
                continue;
            var read = reads[at];
            reads.RemoveAt(at);
            read.Failed(
                LutraError.Unavailable,
                raft.Leader is null
                    ? "No leader is known: a majority of the members may be down."
                    : "The read timed out waiting for the leader: a majority of the members may be down.");
        }
    }
}
