using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Tests.Formation;

public sealed class PeerValidatorTests
{
    private readonly ClusterMembers members = Members();

    [Fact]
    public void D11_a_label_that_is_bound_to_another_node_is_refused_with_what_to_do()
    {
        Assert.Null(Validate(Subject.HelloOf(2, FormationStage.Begun)));
        var refusal = Validate(Subject.HelloOf(12, FormationStage.Begun));
        Assert.Contains("Id 2 is bound to another data directory (node 2, not node c)", refusal, StringComparison.Ordinal);
        Assert.Contains("lutra member replace 2", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void M11_a_removed_node_is_refused_once_its_label_belongs_to_another()
    {
        members.Begin(new Begun(Subject.DraftOf(1, 1, 1, 12, 3)));
        Assert.NotNull(Validate(Subject.HelloOf(2, FormationStage.Begun)));
    }

    [Theory]
    [InlineData(4, "a later one holds, and may have given it the label")]
    [InlineData(2, "it was removed, and is told so")]
    public void M12_a_label_is_judged_only_by_one_who_knows_as_much(ulong theirs, string because)
    {
        var hello = Subject.HelloOf(12, FormationStage.Begun) with { ConfigurationIndex = new LogIndex(theirs) };
        Assert.True(PeerValidator.Validate(hello, Members(committedAt: 3)) is null, because);
        Assert.NotNull(PeerValidator.Validate(hello, Members(committedAt: theirs)));
    }

    [Fact]
    public void M12_who_was_just_taken_in_judges_nobody_by_members_that_it_has_not_seen()
    {
        var leader = Subject.HelloOf(12, FormationStage.Begun) with { ConfigurationIndex = new LogIndex(9) };
        Assert.Null(Validate(leader));
    }

    [Fact]
    public void A_node_that_has_not_begun_is_heard_so_that_it_can_be_told()
    {
        Assert.Null(Validate(Subject.HelloOf(12)));
        Assert.Null(Validate(Subject.HelloOf(12, FormationStage.Drafted)));
    }

    [Fact]
    public void A_node_that_this_one_may_not_know_yet_is_judged_by_consensus_not_here() =>
        Assert.Null(Validate(Subject.HelloOf(4, FormationStage.Begun)));

    [Fact]
    public void D11_a_boot_counter_of_an_older_release_that_went_back_is_refused()
    {
        var check = new OlderReleaseCheck(members);
        Assert.Null(check.Validate(OlderRelease with { Boots = 7 }, recorded: default, raft: null));
        Assert.Null(check.Validate(OlderRelease with { Boots = 7 }, recorded: default, raft: null));
        var refusal = check.Validate(OlderRelease with { Boots = 6 }, recorded: default, raft: null)?.Text;
        Assert.Contains("its boot count is 6, but boot count 7 was seen earlier", refusal, StringComparison.Ordinal);
        Assert.Contains("'lutra member replace 2'", refusal, StringComparison.Ordinal);
        Assert.Null(check.Validate(OlderRelease with { Boots = 8 }, recorded: default, raft: null));
    }

    [Fact]
    public void D11_another_process_of_an_older_release_under_the_same_start_number_is_refused()
    {
        var check = new OlderReleaseCheck(members);
        var hello = OlderRelease with { Boots = 7, Run = 1 };
        Assert.Null(check.Validate(hello, recorded: default, raft: null));
        var refusal = check.Validate(hello with { Run = 2 }, recorded: default, raft: null)?.Text;
        Assert.Contains("its boot count 7 was already used by another process", refusal, StringComparison.Ordinal);
        Assert.Null(check.Validate(hello with { Boots = 8, Run = 2 }, recorded: default, raft: null));
    }

    [Fact]
    public void D11_an_image_from_before_the_upgrade_is_refused_but_a_rollback_of_the_program_is_not()
    {
        var check = new OlderReleaseCheck(members);
        var upgraded = new MemberEvidence(OlderRelease.Node, new NodeStart(Boots: 5, Run: 99), new Term(1), Committed: new LogIndex(20));
        var current = OlderRelease with { Opened = new OpenedLog(new Term(1), new LogIndex(20)) };
        Assert.NotNull(check.Validate(current with { Boots = 3 }, upgraded, raft: null));
        Assert.NotNull(check.Validate(OlderRelease with { Boots = 6 }, upgraded, raft: null));
        Assert.Null(check.Validate(current with { Boots = 6 }, upgraded, raft: null));
    }

    private string? Validate(Hello hello) => PeerValidator.Validate(hello, members)?.Text;

    private static Hello OlderRelease => Subject.HelloOf(2, FormationStage.Begun) with { Opened = new OpenedLog(new Term(1), default) };

    /// <summary>The view of a member of a cluster of the nodes 1, 2 and 3.</summary>
    private static ClusterMembers Members(ulong committedAt = 0)
    {
        var members = new ClusterMembers(Subject.Self(1));
        var proposal = Subject.DraftOf(1, 1, 1, 2, 3);
        members.Begin(new Begun(proposal));
        members.Commit(new LogIndex(committedAt), proposal.Configuration);
        members.Change(proposal.Configuration);
        return members;
    }
}
