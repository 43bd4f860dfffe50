using Lutra.Node.Formation.Identity;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using static Lutra.Node.Tests.Formation.Evidence.Directories;

namespace Lutra.Node.Tests.Formation.Evidence;

/// <summary>When an older copy, in term 5 and with a log up to 10@4, may take part again, and within which limits.</summary>
public sealed class MemberSurveyTests
{
    private static readonly DirectorySummary Usual = new(new Term(7), At(20, 6), At(8, 4), Founding.Configuration, []);
    private static readonly NodeId Other = new(2);

    private readonly RaftNode raft = Core();
    private readonly Witness witness = WitnessOf(File());
    private readonly MemberSurvey survey;

    public MemberSurveyTests() => survey = new MemberSurvey(raft, witness, beganMs: 0);

    [Fact]
    public void D11_every_member_must_have_answered_lately()
    {
        Answer(2, Usual);
        Assert.EndsWith(": 3", survey.Risk, StringComparison.Ordinal);
        Answer(3, Usual, nowMs: 1000);
        survey.Tick(nowMs: 2000);
        Assert.Equal((null, null, null), (survey.Risk, survey.Diverged, survey.LearnerAhead));
        survey.Tick(nowMs: 2001);
        Assert.EndsWith(": 2", survey.Risk, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_only_an_answer_names_must_answer_too()
    {
        AnswerAll(Usual with { Members = Voters(1, 2, 3, 4) });
        Assert.EndsWith(": 4", survey.Risk, StringComparison.Ordinal);
        Assert.Contains(survey.Targets, target => target.Node == new NodeId(4));
    }

    [Theory]
    [InlineData(true, 11, false)]
    [InlineData(true, 10, true)]
    [InlineData(false, 11, true)]
    public void A_member_need_not_answer_if_its_removal_was_committed_after_the_copy(bool isSettled, ulong committed, bool waits)
    {
        Answer(2, Usual with { Members = Voters(1, 2), IsSettled = isSettled, Committed = At(committed, 4) });
        Assert.Equal(waits, survey.Risk is not null);
    }

    [Fact]
    public void The_copy_must_have_been_dialled_at_the_address_of_the_member()
    {
        survey.Answered(HelloOf(2), Usual, nowMs: 0);
        survey.Answered(HelloOf(3), Usual, nowMs: 0);
        Assert.Contains("does not run at the member's address", survey.Risk, StringComparison.Ordinal);
    }

    [Fact]
    public void A_copy_of_the_only_voter_waits()
    {
        AnswerAll(Usual with { Members = Voters(1) });
        Assert.Contains("the only voter", survey.Risk, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(20, null)]
    [InlineData(21, "entries 21 to 21 were committed, but no member has them")]
    public void Some_member_must_have_all_that_any_member_had_committed(ulong committed, string? risk)
    {
        AnswerAll(Usual with { Evidence = [Known(2, committed: committed)] });
        Assert.Equal(risk, survey.Risk);
    }

    [Theory]
    [InlineData(1, 1, 1, 6)]
    [InlineData(9, 1, 1, 10)]
    [InlineData(1, 9, 1, 10)]
    [InlineData(1, 1, 9, 10)]
    public void The_floor_is_above_every_term_that_anybody_knows_of(ulong answered, ulong inAnswer, ulong inHello, ulong floor)
    {
        survey.Met(HelloOf(3) with { Evidence = [Known(2, term: inHello)] });
        Answer(2, Usual with { Term = new Term(answered), Evidence = [Known(3, term: inAnswer)] });
        Assert.Equal(new Term(floor), survey.Floor.Term);
    }

    [Theory]
    [InlineData(15, 7, 15, 7)]
    [InlineData(21, 6, 21, 6)]
    [InlineData(30, 5, 20, 6)]
    public void The_floor_is_the_log_that_would_win_an_election(ulong index, ulong term, ulong floorIndex, ulong floorTerm)
    {
        AnswerAll(Usual with { Last = At(index, term) });
        Assert.Equal(At(floorIndex, floorTerm), survey.Floor.Log);
    }

    [Theory]
    [InlineData(true, false, false, true)]
    [InlineData(false, true, true, true)]
    [InlineData(false, true, false, false)]
    [InlineData(false, false, true, false)]
    public void Directories_have_diverged_if_one_lacks_a_commit_or_each_lacks_a_start(
        bool lacksCommitted, bool lacksStart, bool knowsOtherStart, bool hasDiverged)
    {
        var start = knowsOtherStart ? new NodeStart(7, 70) : new NodeStart(5, 50);
        AnswerAll(Usual with { LacksCommitted = lacksCommitted, LacksStart = lacksStart, Evidence = [Known(1, start)] });
        Assert.Equal(hasDiverged ? "3" : null, survey.Diverged);
    }

    [Theory]
    [InlineData(9, 4, false)]
    [InlineData(9, 3, true)]
    [InlineData(11, 3, true)]
    [InlineData(11, 5, false)]
    public void A_log_that_would_win_must_have_what_the_other_has_committed(ulong index, ulong term, bool lacksCommitted)
    {
        var other = Usual with { Last = At(index, term), Committed = At(index, term) };
        Assert.Equal(lacksCommitted, MemberSurvey.Answer(other, raft, witness).LacksCommitted);
        AnswerAll(other);
        Assert.Equal(lacksCommitted, survey.Diverged is not null);
    }

    [Theory]
    [InlineData(10, 4, true)]
    [InlineData(11, 4, false)]
    [InlineData(9, 5, false)]
    public void D11_no_message_helps_a_log_below_the_floor_to_win(ulong index, ulong term, bool isAdmitted)
    {
        var floor = new VoteFloor(new Term(8), At(index, term));
        Message[] helping =
        [
            new PreVoteRequest(Other, Self, floor.Term, At(10, 4)),
            new VoteRequest(Other, Self, floor.Term, At(10, 4), Transfer: false),
            new VoteRequest(Other, Self, floor.Term, At(10, 4), Transfer: true),
            new PreVoteReply(Other, Self, floor.Term, Granted: true),
            new VoteReply(Other, Self, floor.Term, Granted: true),
            new TimeoutNow(Other, Self, floor.Term, new LogIndex(10)),
        ];
        Assert.All(helping, message => Assert.Equal(isAdmitted, floor.Admits(message, raft)));
        Assert.True(floor.Admits(new Heartbeat(Other, Self, floor.Term, default, Round: 0), raft));
    }

    [Theory]
    [InlineData(8, 11, true, true)]
    [InlineData(7, 11, true, false)]
    [InlineData(8, 10, true, false)]
    [InlineData(8, 11, false, false)]
    public void The_floor_ends_with_an_entry_of_its_term_that_is_committed_and_durable(ulong term, ulong commit, bool isDurable, bool ends)
    {
        raft.Receive(new AppendRequest(Other, Self, new Term(8), At(10, 4), new[] { Entry(11, term) }, new LogIndex(commit), Round: 0));
        raft.TakeOutput();
        if (isDurable)
            raft.LogPersisted(At(11, term));
        Assert.Equal(ends, new VoteFloor(new Term(8), At(10, 4)).IsReachedBy(raft));
    }

    private void Answer(ulong node, DirectorySummary answer, long nowMs = 0) =>
        survey.Answered(HelloOf(node) with { Expected = Self }, answer, nowMs);

    private void AnswerAll(DirectorySummary ofThird)
    {
        Answer(2, Usual);
        Answer(3, ofThird);
    }
}
