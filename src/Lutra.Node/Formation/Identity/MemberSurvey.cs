using System.Collections.Immutable;
using Lutra.Abstractions.Text;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// What the other members tell a node that waits on an older copy of its directory. Together they know every vote and every committed
/// entry that it has forgotten; docs/design/decisions/identity.md has the argument. Loop only.
/// </summary>
internal sealed class MemberSurvey(RaftNode raft, Witness witness, long beganMs)
{
    // Members are dialled twice a second. One that no longer answers may come back with another directory.
    private const long AnswerKeptMs = 2000;

    private readonly SortedDictionary<NodeId, (string Label, DirectorySummary Summary, long AtMs)> answers = [];
    private Term highestTerm = raft.Term;
    private bool wasDialled;
    private bool hasMemberStayed;

    public long BeganMs => beganMs;

    /// <summary>Sent with every hello. It stays true, because the node accepts no connection meanwhile.</summary>
    public DirectorySummary Question { get; } = Summarize(raft, witness);

    /// <summary>Whether any member was heard, even one whose release does not answer.</summary>
    public bool HasMetMember { get; private set; }

    /// <summary>The members that the answers name. Some may have joined or moved since the copy was made.</summary>
    public ImmutableArray<PeerTarget> Targets { get; private set; } = [];

    /// <summary>A learner whose log is more up to date than that of every voter, or null.</summary>
    public string? LearnerAhead
    {
        get
        {
            var newest = answers.Where(answer => answer.Value.Summary.Last == Best).ToArray();
            return Question.Last == Best || newest.Any(answer => answer.Value.Summary.Members.IsVoter(answer.Key))
                ? null : newest[0].Value.Label;
        }
    }

    /// <summary>A member whose directory cannot be from the same history as this one, or null.</summary>
    public string? Diverged => answers.Values.FirstOrDefault(answer => HasDiverged(answer.Summary)).Label;

    /// <summary>What may be lost if the node took part now, in words; null if nothing.</summary>
    public string? Risk
    {
        get
        {
            string[] silent =
            [
                .. Summaries.Where(summary => !IsSuperseded(summary)).SelectMany(summary => summary.Members.Members)
                    .Where(member => member.Node is { } node && node != raft.Id && !answers.ContainsKey(node))
                    .Select(member => PrintableText.Of(member.Label)).Distinct().Order(StringComparer.Ordinal),
            ];
            if (silent.Length > 0)
                return $"writes may exist only on members that are down or removed: {string.Join(", ", silent)}";
            // If all members have moved, nobody is found at a recorded address.
            if (!wasDialled && hasMemberStayed)
                return "it does not run at the member's address, where the current directory may be";
            if (Summaries.Any(summary => IsOnlyVoter(summary.Members, raft.Id)))
                return "it was the only voter, so no other member may have its last writes";
            var committed = Summaries.SelectMany(summary => summary.Evidence).Select(known => known.Committed).DefaultIfEmpty().Max();
            return committed > Best.Index ? $"entries {Best.Index.Next} to {committed} were committed, but no member has them" : null;
        }
    }

    /// <summary>The limits within which the node may take part.</summary>
    public VoteFloor Floor => new(highestTerm.Next, Best);

    private IEnumerable<DirectorySummary> Summaries => answers.Values.Select(answer => answer.Summary).Append(Question);

    private LogPosition Best =>
        Summaries.Select(summary => summary.Last).Aggregate((best, last) => last.IsAtLeastAsCompleteAs(best) ? last : best);

    public static bool IsOnlyVoter(Configuration members, NodeId node) => members.Voters.Count == 1 && members.Voters.Contains(node);

    /// <summary>This node's answer to the question of another.</summary>
    public static DirectorySummary Answer(DirectorySummary question, RaftNode raft, Witness witness) => Summarize(raft, witness) with
    {
        LacksStart = witness.Own.LacksStartIn(question.Evidence),
        LacksCommitted = LacksCommitted(raft, question),
    };

    public void Met(Hello member)
    {
        HasMetMember = true;
        wasDialled |= member.Expected is not null;
        highestTerm = member.Evidence.Select(known => known.Term).Append(highestTerm).Max();
    }

    public void Answered(Hello member, DirectorySummary answer, long nowMs)
    {
        Met(member);
        answers[member.Node] = (PrintableText.Of(member.Label), answer, nowMs);
        hasMemberStayed |= Question.Members.MemberOf(member.Node)?.PeerAddress == member.Location;
        highestTerm = answer.Evidence.Select(known => known.Term).Append(answer.Term).Append(highestTerm).Max();
        var named = answer.Members.Members.Where(each => each.Node is not null).Select(each => new PeerTarget(each.PeerAddress, each.Node));
        if (named.Except(Targets).ToArray() is { Length: > 0 } added)
            Targets = Targets.AddRange(added);
        witness.Check(answer.Evidence, member.Cluster);
    }

    public void Tick(long nowMs)
    {
        foreach (var (node, _) in answers.Where(answer => nowMs - answer.Value.AtMs > AnswerKeptMs).ToArray())
            answers.Remove(node);
    }

    private static DirectorySummary Summarize(RaftNode raft, Witness witness) => new(
        raft.Term, raft.Last, raft.TermAt(raft.Commit) is { } term ? new(raft.Commit, term) : default, raft.Configuration,
        witness.Evidence)
    { IsSettled = raft.ConfigurationIndex <= raft.Commit };

    // A member whose removal is committed knows nothing that the remaining ones lack.
    private bool IsSuperseded(DirectorySummary summary) =>
        Summaries.Any(other => other.IsSettled && !summary.Last.IsAtLeastAsCompleteAs(other.Committed));

    // A log that would lose the election may differ, because its last entries may never have been committed.
    private static bool LacksCommitted(RaftNode raft, DirectorySummary other) => raft.Last.IsAtLeastAsCompleteAs(other.Last)
        && (raft.Last.Index < other.Committed.Index || (raft.TermAt(other.Committed.Index) is { } term && term != other.Committed.Term));

    // Of two copies from one history, only the later can know a start that the other lacks.
    private bool HasDiverged(DirectorySummary answer) =>
        answer.LacksCommitted || LacksCommitted(raft, answer) || (answer.LacksStart && witness.Own.LacksStartIn(answer.Evidence));
}
