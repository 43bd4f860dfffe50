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

    private string? Validate(Hello hello) => PeerValidator.Validate(hello, members)?.Text;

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
