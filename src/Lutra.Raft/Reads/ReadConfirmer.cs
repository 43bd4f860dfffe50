using Lutra.Raft.Coverage;
using Lutra.Raft.Quorum;
using Lutra.Raft.Replication;

namespace Lutra.Raft.Reads;

/// <summary>Decides when a leader answers a request for a read index, and with which index.</summary>
internal sealed class ReadConfirmer(RaftState state, Followers followers, Partners partners)
{
    private readonly LeaderReads reads = new(state.Options.PendingReadsMax);

    /// <inheritdoc cref="LeaderReads.Round"/>
    public ulong Round => reads.Round;

    public void Add(WaitingRead read, bool hasCommittedInTerm)
    {
        // A partner's request needs no round: it shows that both were in this term after the read began (pitfall R08).
        if (hasCommittedInTerm && read.Origin != state.Id && partners.Contains(read.Origin) && !partners.AreStalled)
        {
            CoveragePoints.ReadConfirmedByRequest.Hit();
            Answer(read, partners.ReadIndex);
        }
        else if (!reads.TryAdd(read))
        {
            CoveragePoints.LeaderReadsFull.Hit();
            Answer(read, null);
        }
    }

    /// <summary>Starts the round of gathered reads with the next messages, so after the reads arrived (pitfall R02).</summary>
    public void StartRound(bool hasCommittedInTerm)
    {
        CoveragePoints.ReadWaitsForFirstCommitOfTerm.HitIf(reads.HasUnsent && !hasCommittedInTerm);
        if (!reads.HasUnsent || !hasCommittedInTerm)
            return;
        reads.StartRound(partners.ReadIndex);
        foreach (var follower in followers.All)
            follower.HeartbeatDue |= state.Configuration.IsVoter(follower.Node);
        AnswerConfirmed();
    }

    /// <summary>Answers the rounds that a quorum has confirmed, once no node can have committed more than the leader.</summary>
    public void AnswerConfirmed()
    {
        while (reads.Oldest is { } oldest
            && (oldest.Index <= state.Commit || partners.NoneWasAhead(oldest.Number))
            && reads.TakeConfirmed(followers.QuorumRound(Round)) is { } round)
        {
            CoveragePoints.ReadOvertakesOffer.HitIf(round.Index > state.Commit);
            foreach (var read in round.Reads)
                Answer(read, round.Index < state.Commit ? round.Index : state.Commit);
        }
    }

    /// <summary>Reads are refused and never dropped (pitfall R01).</summary>
    public void RefuseAll()
    {
        foreach (var read in reads.TakeAll())
        {
            CoveragePoints.ReadsRefusedOnRoleChange.Hit();
            Answer(read, null);
        }
    }

    private void Answer(WaitingRead read, LogIndex? index)
    {
        if (read.Origin == state.Id)
            state.Output.Reads.Add(new ReadAnswer(read.Read, index));
        else
            state.Send(new ReadIndexReply(state.Id, read.Origin, state.Term, read.Read, index));
    }
}
