using Lutra.Raft.Tests.Harness;
using static Lutra.Raft.Tests.Harness.ClusterSteps;

namespace Lutra.Raft.Tests.Pitfalls.Elections;

public sealed class DurableVoteTests
{
    private static readonly Term First = new(1);

    [Theory]
    [InlineData("received")]
    [InlineData("durable")]
    [InlineData("core told")]
    [InlineData("reply delivered")]
    public void E01_term_and_vote_are_durable_before_the_reply(string cutAfter)
    {
        // Given a voter whose disk is slow
        var cluster = TestCluster.Of(3);
        var voter = cluster[2];
        voter.IsDiskPaused = true;

        // When n1 asks for its vote, and the power goes at one of the points in between
        cluster.WinPreVote(1);
        cluster.DeliverRound(MessageFilter.Of<VoteRequest>(1, 2));
        Assert.Empty(cluster.OnTheWay<VoteReply>(2, 1));
        if (cutAfter != "received")
        {
            voter.Persist(tellCore: cutAfter != "durable");
        }

        if (cutAfter == "reply delivered")
        {
            cluster.DeliverRound(MessageFilter.Of<VoteReply>(2, 1));
            Assert.Equal(RoleName.Leader, cluster[1].Status.Role);
        }

        cluster.CutPower(2);
        voter.IsDiskPaused = false;
        cluster.Restart(2);

        // Then it may vote for n3 in the same term only if it never voted for n1. The safety checks also watch the replies.
        cluster.Deliver(new VoteRequest(TestCluster.IdOf(3), TestCluster.IdOf(2), First, LogPosition.Zero, Transfer: false));
        var granted = cluster.OnTheWay<VoteReply>(2, 3).Single().Granted;
        Assert.Equal(cutAfter == "received", granted);
    }

    [Fact]
    public void A_voter_does_not_campaign_while_its_vote_waits_for_the_disk()
    {
        var cluster = TestCluster.Of(3);
        cluster[2].IsDiskPaused = true;
        cluster.WinPreVote(1);
        cluster.DeliverRound(MessageFilter.Of<VoteRequest>(1, 2));
        for (var ticks = 0; ticks < 3 * cluster.Options.ElectionTicks; ticks++)
            cluster.Tick(2);
        Assert.Equal(RoleName.Follower, cluster[2].Status.Role);

        cluster[2].Persist();
        cluster.Campaign(2);
        Assert.Equal(RoleName.PreCandidate, cluster[2].Status.Role);
    }

    [Fact]
    public void E02_the_own_vote_counts_only_once_durable()
    {
        var cluster = TestCluster.Of(3);
        cluster[1].IsDiskPaused = true;
        cluster.WinPreVote(1);

        // The votes of the others arrive first, before the candidate's own vote is durable.
        cluster.Deliver(new VoteReply(TestCluster.IdOf(2), TestCluster.IdOf(1), First, Granted: true));
        Assert.NotEqual(RoleName.Leader, cluster[1].Status.Role);

        // Then the term increases, and the write of the old vote completes too late.
        cluster.Deliver(new VoteRequest(TestCluster.IdOf(3), TestCluster.IdOf(1), new Term(2), LogPosition.Zero, Transfer: true));
        cluster[1].Persist();
        Assert.Equal(new Term(2), cluster[1].Status.Term);
        Assert.Equal(RoleName.Follower, cluster[1].Status.Role);
        Assert.Empty(cluster.OnTheWay<VoteReply>(1, 3));
        cluster[1].Persist();
        Assert.True(cluster.OnTheWay<VoteReply>(1, 3).Single().Granted);
    }

    [Fact]
    public void E02_the_others_votes_alone_make_no_leader()
    {
        // Three of five votes without the candidate's own: it could forget this term and lead it twice.
        var cluster = TestCluster.Of(5);
        cluster[1].IsDiskPaused = true;
        cluster.WinPreVote(1);
        foreach (var voter in new[] { 2, 3, 4 })
        {
            cluster.Deliver(new VoteRequest(TestCluster.IdOf(1), TestCluster.IdOf(voter), First, LogPosition.Zero, Transfer: false));
        }

        cluster.Settle();

        Assert.NotEqual(RoleName.Leader, cluster[1].Status.Role);
        cluster[1].Persist();
        Assert.Equal(RoleName.Leader, cluster[1].Status.Role);
    }

    [Fact]
    [Reaches("raft: hard state durable but not own vote")]
    public void The_completed_write_of_an_earlier_term_does_not_count_as_the_own_vote()
    {
        var cluster = TestCluster.Of(3);
        cluster[1].IsDiskPaused = true;
        cluster[1].Feed(core => core.AdvanceTerm(First));
        cluster[1].Feed(core => core.Campaign());
        cluster.Tick(1);
        cluster.Deliver(new PreVoteReply(TestCluster.IdOf(2), TestCluster.IdOf(1), First.Next, Granted: true));
        cluster.Deliver(new VoteRequest(TestCluster.IdOf(1), TestCluster.IdOf(2), First.Next, LogPosition.Zero, Transfer: false));
        cluster.Settle();

        cluster[1].Persist();
        Assert.Equal(RoleName.Candidate, cluster[1].Status.Role);
        cluster[1].Persist();
        Assert.Equal(RoleName.Leader, cluster[1].Status.Role);
    }

    [Fact]
    public void E02_the_leaders_own_entry_counts_only_once_durable()
    {
        var cluster = TestCluster.Of(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster[1].IsDiskPaused = true;

        // n2 has it on disk, n1 not yet: one of three.
        cluster.ProposeAll(1, "x=1");
        cluster.Settle();
        Assert.Equal(Index(1), cluster[1].Status.Commit);
        Assert.Equal(Index(2), cluster[2].Disk.Durable.Last.Index);

        cluster[1].Persist();
        Assert.Equal(Index(2), cluster[1].Status.Commit);
    }
}
