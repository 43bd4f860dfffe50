using Lutra.Raft.Coverage;

namespace Lutra.Raft.Reads;

/// <summary>
/// Reads for which this node asks its leader. Those that gather between two outputs share one request, named after the first of them. Each
/// read gets an answer, from the leader or as a refusal if the leader is gone or silent (pitfall R01).
/// </summary>
internal sealed class ForwardedReads(int readsMax)
{
    private readonly Queue<SentRequest> open = new();
    private List<ulong> nextBatch = [];
    private int count;

    public bool TryAdd(ulong read)
    {
        if (count >= readsMax)
            return false;
        count++;
        nextBatch.Add(read);
        return true;
    }

    /// <summary>The number of the request for the gathered reads; null if there are none.</summary>
    public ulong? Ask(long nowTick)
    {
        if (nextBatch.Count == 0)
            return null;
        open.Enqueue(new SentRequest(nextBatch[0], nextBatch, nowTick));
        var number = nextBatch[0];
        nextBatch = [];
        return number;
    }

    /// <summary>Answers the reads of the request <paramref name="number"/>. An unexpected answer is ignored.</summary>
    public void Answer(ulong number, LogIndex? index, List<ReadAnswer> answers)
    {
        // Answers arrive in order unless one was lost, so the first request is almost always the right one.
        if (open.TryPeek(out var oldest) && oldest.Number == number)
        {
            Answer(open.Dequeue().Reads, index, answers);
            return;
        }

        CoveragePoints.ReadAnswerOutOfOrder.Hit();
        for (var i = open.Count; i > 0; i--)
        {
            var question = open.Dequeue();
            if (question.Number == number)
                Answer(question.Reads, index, answers);
            else
                open.Enqueue(question);
        }
    }

    /// <summary>Refuses the requests from before <paramref name="tick"/>.</summary>
    public void RefuseBefore(long tick, List<ReadAnswer> answers)
    {
        while (open.TryPeek(out var oldest) && oldest.SentAtTick < tick)
            Answer(open.Dequeue().Reads, null, answers);
    }

    public void RefuseAll(List<ReadAnswer> answers)
    {
        RefuseBefore(long.MaxValue, answers);
        Answer(nextBatch, null, answers);
        nextBatch = [];
    }

    private void Answer(List<ulong> reads, LogIndex? index, List<ReadAnswer> answers)
    {
        count -= reads.Count;
        foreach (var read in reads)
            answers.Add(new ReadAnswer(read, index));
    }

    private readonly record struct SentRequest(ulong Number, List<ulong> Reads, long SentAtTick);
}
