using Lutra.Raft.Tests.Harness;
using static Lutra.Raft.Tests.Harness.ClusterSteps;

namespace Lutra.Raft.Tests.Pitfalls.Reads;

/// <summary>The rules of docs/design/decisions/one-round-trip.md. In each cluster n1 leads, and entry 1 is committed.</summary>
public sealed class PartnerTests
{
    [Theory]
    [InlineData(2, 0, 2, true)]
    [InlineData(3, 0, 2, true)]
    [InlineData(3, 1, 4, false)]
    [InlineData(4, 0, 2, false)]
    [InlineData(5, 0, 2, false)]
    public void L17_only_a_follower_that_forms_a_quorum_with_the_leader_commits_and_reads_in_one_round_trip(
        int voters, int learners, int follower, bool isPartner)
    {
        var cluster = Led(voters, learners);
        ProposeWithoutReplies(cluster);
        Assert.Equal(Index(isPartner ? 2 : 1), cluster[follower].Status.Commit);
        Assert.Equal(Index(1), cluster[1].Status.Commit);

        var read = cluster.Read(follower);
        cluster.Settle();
        Assert.Equal(isPartner ? Index(2) : null, cluster[follower].Reads.GetValueOrDefault(read));
    }

    [Fact]
    public void L17_an_offer_needs_both_disks()
    {
        var cluster = Led();
        (cluster[1].IsDiskPaused, cluster[3].IsDiskPaused) = (true, true);
        ProposeWithoutReplies(cluster);
        Assert.Equal(Index(1), cluster[2].Status.Commit);

        cluster[1].Unstall();
        cluster.Settle();
        Assert.Equal((Index(2), Index(1)), (cluster[2].Status.Commit, cluster[3].Status.Commit));

        cluster[3].Unstall();
        Assert.Equal(["x=1"], cluster.Applied(3));
    }

    [Fact]
    public void L17_a_new_leader_offers_nothing_before_its_first_commit()
    {
        var cluster = Led();
        cluster.ExpireElectionTimeouts(1, 3);
        cluster.Network.Hold(MessageFilter.Of<AppendAccepted>());
        cluster.Campaign(2);
        cluster.Settle();
        Assert.Equal((RoleName.Leader, false), (cluster[2].Status.Role, cluster[2].Status.CommittedInTerm));

        var read = cluster.Read(3);
        cluster.Run(2);
        Assert.Equal(Index(1), cluster[3].Status.Commit);
        Assert.False(cluster[3].Reads.ContainsKey(read));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    public void R08_a_partner_in_a_joint_configuration_votes_in_both_halves(int follower, bool isPartner)
    {
        var cluster = Led(learners: 1);
        HoldReplies(cluster);
        cluster.ProposeMembers(1, TestCluster.MembersOf([1, 2, 4]));
        var read = cluster.Read(follower);
        cluster.Settle();
        Assert.Equal(isPartner, cluster[follower].Reads.ContainsKey(read));
        Assert.Equal(Index(1), cluster[follower].Status.Commit);
    }

    [Fact]
    public void R08_a_read_at_the_leader_waits_for_what_a_partner_has_committed()
    {
        var cluster = Led();
        cluster.Network.Hold(MessageFilter.Of<AppendAccepted>());
        cluster.Cut(1, 3);
        cluster.ProposeAll(1, "x=1");
        cluster.Settle();
        Assert.Equal(["x=1"], cluster.Applied(2));

        // After a restart n2 no longer knows that it has committed the entry.
        cluster.Kill(2);
        cluster.Restart(2);
        var read = cluster.Read(1);
        cluster.Settle();
        Assert.False(cluster[1].Reads.ContainsKey(read));

        cluster.Heal();
        cluster.Settle();
        Assert.Equal(Index(2), cluster[1].Reads[read]);
    }

    [Fact]
    public void R08_a_reply_to_an_earlier_round_does_not_show_that_a_partner_lacks_an_offer()
    {
        var cluster = Led();
        cluster[3].IsDiskPaused = true;
        cluster.Cut(2, 1);
        cluster.ProposeAll(1, "x=1");
        cluster.Settle();
        Assert.Equal(["x=1"], cluster.Applied(2));

        var read = cluster.Read(1);
        cluster.Run(2);
        Assert.False(cluster[1].Reads.ContainsKey(read));
    }

    [Fact]
    public void R08_reads_continue_while_no_follower_can_store_an_offered_entry()
    {
        var cluster = Led();
        (cluster[2].IsDiskPaused, cluster[3].IsDiskPaused) = (true, true);
        cluster.ProposeAll(1, "x=1");
        var (atLeader, early) = (cluster.Read(1), cluster.Read(2));
        cluster.Run(cluster.Options.ElectionTicks);
        var late = cluster.Read(2);
        cluster.Settle();
        Assert.Equal([Index(1), Index(2), Index(1)], [cluster[1].Reads[atLeader], cluster[2].Reads[early], cluster[2].Reads[late]]);
    }

    [Fact]
    public void R08_no_offer_is_made_while_a_running_voter_lags()
    {
        var cluster = Led();
        cluster[1].Feed(core => core.PeerDied(TestCluster.IdOf(3)));
        cluster.Network.Hold(MessageFilter.Of<AppendRequest>(to: 3));
        cluster.Network.Hold(MessageFilter.Of<AppendAccepted>());
        cluster.ProposeAll(1, "x=1");
        cluster.Settle();
        Assert.Equal(Index(1), cluster[2].Status.Commit);

        // A voter that is down confirms no read anyway.
        cluster.Kill(3);
        cluster.Run(cluster.Options.ElectionTicks + 1);
        Assert.Equal(Index(2), cluster[2].Status.Commit);
    }

    [Fact]
    public void An_entry_of_an_older_term_is_not_offered()
    {
        var cluster = Led();
        cluster.SupportsOffers = _ => false;
        ProposeWithoutReplies(cluster);
        cluster.Kill(1);
        cluster.Heal();
        cluster.SupportsOffers = _ => true;
        cluster.ExpireElectionTimeouts(3);
        cluster.Campaign(2);
        cluster.SettleOnly(message => message is not VoteReply);

        // The disk of the new leader has entry 2, but not the first one of its own term.
        cluster[2].IsDiskPaused = true;
        cluster.Run(cluster.Options.ElectionTicks + 2);
        Assert.Equal((RoleName.Leader, Index(1)), (cluster[2].Status.Role, cluster[3].Status.Commit));
    }

    [Fact]
    public void A_silent_follower_gets_no_offer_that_reads_would_wait_for()
    {
        var cluster = Led();
        cluster.Cut(3, 1);
        cluster.Run(cluster.Options.ElectionTicks);
        cluster[2].IsDiskPaused = true;
        cluster.ProposeAll(1, "x=1");
        cluster.Settle();
        var read = cluster.Read(1);
        cluster.Run(2);
        Assert.Equal((Index(1), Index(1)), (cluster[3].Status.Commit, cluster[1].Reads.GetValueOrDefault(read)));
    }

    [Fact]
    public void Reads_continue_if_a_follower_fails_after_the_disk_of_the_other_has_stalled()
    {
        var cluster = Led();
        cluster[3].IsDiskPaused = true;
        cluster.ProposeAll(1, "x=1");
        cluster.Run(cluster.Options.ElectionTicks + 1);
        cluster.Kill(2);
        cluster.ProposeAll(1, "x=2");
        cluster.Settle();
        var read = cluster.Read(1);
        cluster.Run(2);
        Assert.Equal(Index(2), cluster[1].Reads.GetValueOrDefault(read));
    }

    [Fact]
    public void A_request_of_a_later_term_does_not_confirm_a_deposed_leader()
    {
        var cluster = Led();
        cluster.Isolate(1);
        cluster.ExpireElectionTimeouts(3);
        cluster.Campaign(2);
        cluster.Settle();
        Assert.Equal((RoleName.Leader, RoleName.Leader), (cluster[1].Status.Role, cluster[2].Status.Role));

        cluster[1].Feed(core => core.Receive(new ReadIndexRequest(cluster[3].Id, cluster[1].Id, cluster[3].Status.Term, Read: 1)));
        Assert.Equal(RoleName.Follower, cluster[1].Status.Role);
    }

    [Fact]
    public void A_follower_without_offers_gets_the_commit_index_and_a_committed_read_index()
    {
        var cluster = Led();
        cluster.SupportsOffers = node => node != TestCluster.IdOf(3);
        cluster.Network.Hold(MessageFilter.Of<AppendAccepted>());
        cluster.ProposeAll(1, "x=1");
        var read = cluster.Read(3);
        cluster.Settle();
        Assert.Equal((Index(2), Index(1)), (cluster[2].Status.Commit, cluster[3].Status.Commit));
        Assert.False(cluster[3].Reads.ContainsKey(read));

        cluster.Heal();
        cluster.Settle();
        Assert.Equal((Index(2), Index(2)), (cluster[3].Status.Commit, cluster[3].Reads[read]));
    }

    [Fact]
    public void An_offer_replaces_the_message_with_the_commit_index()
    {
        var cluster = Led();
        cluster.ProposeAll(1, "x=1");

        // To each follower the entry and the offer, and from each an acceptance.
        Assert.Equal([4, 2, 0], [cluster.DeliverRound(), cluster.DeliverRound(), cluster.DeliverRound()]);
        Assert.All(cluster.Nodes, node => Assert.Equal(["x=1"], cluster.Applied(node.Number)));
    }

    private static void ProposeWithoutReplies(TestCluster cluster)
    {
        HoldReplies(cluster);
        cluster.ProposeAll(1, "x=1");
        cluster.Settle();
    }

    private static void HoldReplies(TestCluster cluster)
    {
        cluster.Network.Hold(MessageFilter.Of<AppendAccepted>());
        cluster.Network.Hold(MessageFilter.Of<HeartbeatReply>());
    }

    private static TestCluster Led(int voters = 3, int learners = 0)
    {
        var cluster = TestCluster.Of(voters, learners);
        cluster.SupportsOffers = _ => true;
        cluster.Elect(1);
        cluster.Run(2);
        return cluster;
    }
}
