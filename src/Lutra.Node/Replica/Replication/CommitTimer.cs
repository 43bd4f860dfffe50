using Lutra.Node.Model.Reports;
using Lutra.Raft;

namespace Lutra.Node.Replica.Replication;

/// <summary>Measures on a leader how long entries take until they are committed, one sample per batch. Loop only.</summary>
internal sealed class CommitTimer(NodeMetrics measures)
{
    private const int WaitingMax = 1024;

    private readonly Queue<(LogIndex Last, long Began)> waiting = new(WaitingMax);

    /// <summary>The leader wrote entries up to <paramref name="last"/> to its log.</summary>
    public void Appended(LogIndex last)
    {
        if (waiting.Count < WaitingMax)
            waiting.Enqueue((last, measures.Commit.Start()));
    }

    public void Committed(LogIndex upTo)
    {
        while (waiting.TryPeek(out var batch) && batch.Last <= upTo)
        {
            waiting.Dequeue();
            measures.Commit.Stop(batch.Began);
        }
    }

    /// <summary>This node no longer leads.</summary>
    public void Forget() => waiting.Clear();
}
