using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Raft;

namespace Lutra.Node.Replica.Leases;

/// <summary>
/// Sends lease requests to the leader, all of a step in one frame or with one read index. Lost requests are retried until their deadline;
/// repeating them is harmless. Loop only.
/// </summary>
internal sealed class LeaseRequests(RaftNode raft, Lessor lessor, PeerConnections peers, NodeClock clock, LutraNodeOptions options, RequestNumbers numbers)
{
    private readonly List<ClientLeaseRequest> gathering = [];
    private readonly SortedDictionary<ulong, (ClientLeaseRequest[] Questions, long SinceMillis)> asked = [];

    public void Submit(ClientLeaseRequest question) => gathering.Add(question);

    /// <summary>Called after each batch of inputs.</summary>
    public void Flush()
    {
        if (gathering.Count == 0 || raft.Leader is not { } leader)
            return;
        for (var first = 0; first < gathering.Count; first += LeaseFrame.QuestionsMax)
        {
            var questions = gathering.GetRange(first, Math.Min(LeaseFrame.QuestionsMax, gathering.Count - first)).ToArray();
            var request = numbers.Next();
            asked.Add(request, (questions, clock.NowMillis));
            var bare = Array.ConvertAll(questions, question => question.Question);
            if (leader == raft.Id)
                AskHere(bare, answers => Answered(request, answers));
            else
                peers.Send(leader, new LeaseFrame(request, bare));
        }

        gathering.Clear();
    }

    /// <summary>A follower's requests.</summary>
    public void Receive(NodeId from, LeaseFrame frame) =>
        AskHere(frame.Questions, answers => peers.Send(from, new LeaseReplyFrame(frame.Request, answers)));

    /// <summary>False if the read index is not for lease requests.</summary>
    public bool Confirmed(ReadAnswer answer) => lessor.Confirmed(answer);

    public void Receive(LeaseReplyFrame reply) => Answered(reply.Request, reply.Answers);

    /// <summary>Sends unanswered requests to the new leader.</summary>
    public void LeaderChanged()
    {
        foreach (var (questions, _) in asked.Values)
            gathering.AddRange(questions);
        asked.Clear();
    }

    public void Tick(long nowMillis)
    {
        foreach (var (request, (questions, sinceMillis)) in asked.ToArray())
        {
            if (nowMillis - sinceMillis < options.ElectionTimeoutMillis)
                continue;
            asked.Remove(request);
            gathering.AddRange(questions);
        }

        End(question => question.DeadlineMillis <= nowMillis, LutraError.Unavailable, "Timed out waiting for the leader: a majority may be down.");
    }

    public void Stop()
    {
        LeaderChanged();
        End(_ => true, LutraError.Stopped, "The node is stopping.");
    }

    private void AskHere(IReadOnlyList<LeaseQuestion> questions, Action<LeaseAnswer[]> answered)
    {
        if (raft.Role != RoleName.Leader)
            answered([.. questions.Select(_ => LeaseAnswer.AskAgain("This node is not the leader."))]);
        else
            lessor.Ask(numbers.Next(), questions, answered);
    }

    private void Answered(ulong request, IReadOnlyList<LeaseAnswer> answers)
    {
        if (!asked.Remove(request, out var mine) || mine.Questions.Length != answers.Count)
            return;
        for (var at = 0; at < answers.Count; at++)
        {
            if (answers[at].Error == LutraError.Unavailable && clock.NowMillis < mine.Questions[at].DeadlineMillis)
                gathering.Add(mine.Questions[at]);
            else
                mine.Questions[at].Answered(answers[at]);
        }
    }

    private void End(Predicate<ClientLeaseRequest> condition, LutraError error, string message)
    {
        foreach (var question in gathering.FindAll(condition))
            question.Answered(new LeaseAnswer(error, message, 0, 0));
        gathering.RemoveAll(condition);
    }
}
