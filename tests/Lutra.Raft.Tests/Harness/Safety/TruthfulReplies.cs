namespace Lutra.Raft.Tests.Harness;

/// <summary>
/// A follower's reply says only what the leader of its term has told it. It repeats no round that it was not sent in that term, because
/// every leadership counts its rounds from 1 (pitfall R02). It accepts no entry that differs from the leader's (pitfall L04).
/// </summary>
internal sealed class TruthfulReplies
{
    private readonly HashSet<(NodeId Follower, Term Term, ulong Round)> rounds = [];

    // The terms of the entries in the log of each term's leader, as far as its messages have shown them.
    private readonly Dictionary<(Term Leader, LogIndex Index), Term> logs = [];

    public void Delivering(Message message)
    {
        switch (message)
        {
            case Heartbeat heartbeat:
                rounds.Add((message.To, message.Term, heartbeat.Round));
                break;
            case AppendRequest append:
                rounds.Add((message.To, message.Term, append.Round));
                logs[(message.Term, append.Previous.Index)] = append.Previous.Term;
                foreach (var entry in append.Entries.Span)
                {
                    logs[(message.Term, entry.Index)] = entry.Term;
                }

                break;
            case SnapshotOffer offer:
                logs[(message.Term, offer.Position.Index)] = offer.Position.Term;
                break;
            default:
                break;
        }
    }

    public void Sending(TestNode node, Message message)
    {
        var round = RoundOf(message);
        if (round > 0 && !rounds.Contains((node.Id, message.Term, round)))
        {
            throw new SafetyException($"{TraceText.Name(node.Id)} answers round {round}, which it was not sent in term {message.Term}.");
        }

        // A later leader may have replaced the entry while the reply waited for the disk.
        if (message is AppendAccepted accepted && accepted.Term == node.Core.Term
            && logs.TryGetValue((accepted.Term, accepted.Matched), out var sent)
            && node.Disk.Durable.TermAt(accepted.Matched) is { } stored && stored != sent)
        {
            throw new SafetyException(
                $"{TraceText.Name(node.Id)} accepts {accepted.Matched}@{sent}, but has term {stored} there on its disk.");
        }
    }

    private static ulong RoundOf(Message message) => message switch
    {
        AppendAccepted accepted => accepted.Round,
        AppendRejected rejected => rejected.Round,
        HeartbeatReply reply => reply.Round,
        _ => 0,
    };
}
