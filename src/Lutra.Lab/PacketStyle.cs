using Lutra.Lab.World;
using Lutra.Raft;

namespace Lutra.Lab;

/// <summary>How a message in transit is drawn and described.</summary>
internal sealed record PacketStyle(string Kind, string Label, string Text)
{
    /// <summary>Heartbeats and their replies. Time passes quickly while there is nothing else.</summary>
    public bool IsRoutine => Kind is "beat";

    public static PacketStyle Of(Packet packet) => packet.Message switch
    {
        PreVoteRequest ask => new("question", "?", $"Would you vote for me in term {ask.Term}?"),
        VoteRequest ask => new("vote", "?", $"Vote for me in term {ask.Term}."),
        PreVoteReply { Granted: true } => new("yes", "✓", "I would vote for you."),
        VoteReply { Granted: true } => new("yes", "✓", "You have my vote."),
        PreVoteReply or VoteReply => new("no", "✗", "Vote denied."),
        AppendRequest { Entries: { IsEmpty: false } entries } when entries.Span[0] is var entry =>
            new("entry", Node.Describe(entry), $"Entry {entry.Index.Value}: {Node.Describe(entry)}"),
        AppendRequest { Commit.Value: > 0 and var commit } => new("commit", $"≤{commit}", $"Everything up to entry {commit} is committed."),
        AppendRequest append => new("question", "?", $"Do you have entry {append.Previous.Index.Value} of term {append.Previous.Term.Value}?"),
        AppendAccepted accepted => new("yes", "✓", $"I have everything up to entry {accepted.Matched.Value} on my disk."),
        AppendRejected => new("no", "✗", "My log differs: send me earlier entries."),
        Heartbeat => new("beat", "", "I lead."),
        _ => new("beat", "", "I hear you."),
    };
}
