namespace Lutra.Raft.Reads;

/// <summary>A read that a leader must confirm: its own, or that of a follower.</summary>
internal readonly record struct WaitingRead(NodeId Origin, ulong Read);

/// <summary>
/// The reads at a leader. Gathered reads get a read index and a new round number. The messages of that round are sent afterwards, so a
/// reply with its number proves that this node still led after the reads had arrived (pitfall R02).
/// </summary>
internal sealed class LeaderReads(int readsMax)
{
    private readonly Queue<ReadRound> rounds = new();
    private List<WaitingRead> nextBatch = [];
    private int count;

    /// <summary>The number of the latest round.</summary>
    public ulong Round { get; private set; }

    public bool HasUnsent => nextBatch.Count > 0;

    public ReadRound? Oldest => rounds.TryPeek(out var oldest) ? oldest : null;

    public bool TryAdd(WaitingRead read)
    {
        if (count >= readsMax)
            return false;
        count++;
        nextBatch.Add(read);
        return true;
    }

    /// <summary>Starts a round for the gathered reads. They must see everything up to <paramref name="index"/>.</summary>
    public void StartRound(LogIndex index)
    {
        Round++;
        rounds.Enqueue(new ReadRound(Round, index, nextBatch));
        nextBatch = [];
    }

    /// <summary>The next round that a quorum has confirmed, up to <paramref name="confirmed"/>; null if there is none.</summary>
    public ReadRound? TakeConfirmed(ulong confirmed)
    {
        if (!rounds.TryPeek(out var oldest) || oldest.Number > confirmed)
            return null;
        count -= oldest.Reads.Count;
        return rounds.Dequeue();
    }

    /// <summary>All waiting reads, to be refused.</summary>
    public List<WaitingRead> TakeAll()
    {
        var all = new List<WaitingRead>(count);
        while (rounds.TryDequeue(out var round))
            all.AddRange(round.Reads);
        all.AddRange(nextBatch);
        nextBatch = [];
        count = 0;
        return all;
    }
}

/// <summary>Reads that share a round, with the read index at its start.</summary>
internal readonly record struct ReadRound(ulong Number, LogIndex Index, List<WaitingRead> Reads);
