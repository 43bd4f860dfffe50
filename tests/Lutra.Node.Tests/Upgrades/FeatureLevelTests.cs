using Lutra.Node.Peers.Messages;
using Lutra.Node.Tests.Formation;
using Lutra.Raft;

namespace Lutra.Node.Tests.Upgrades;

public sealed class FeatureLevelTests
{
    private readonly Configuration members = Subject.DraftOf(1, 1, 1, 2, 3).Configuration;

    [Theory]
    [InlineData(9, 9, 9, 9, "all read it")]
    [InlineData(9, 8, 10, 8, "one reads less")]
    [InlineData(9, 9, null, 7, "one is not connected, and may be of the oldest release")]
    public void The_log_may_use_what_every_member_says_that_it_reads(int one, int two, int? three, int expected, string because)
    {
        int?[] levels = [one, two, three];
        Hello? HelloOf(NodeId node) => levels[node.Value - 1] is { } level ? Subject.HelloOf(node.Value) with { FeatureLevel = (uint)level } : null;
        Assert.True(expected == FeatureLevels.ReadByAll(members, HelloOf), because);
    }

    [Fact]
    public void A_learner_and_a_member_whose_node_was_never_started_count_too()
    {
        Hello? HelloOf(NodeId node) => Subject.HelloOf(node.Value) with { FeatureLevel = node.Value == 4 ? 8u : 9u };
        var learner = members.Members[0] with { Id = new MemberId(4), Node = new NodeId(4), Role = MemberRole.Learner };
        Assert.Equal(8u, FeatureLevels.ReadByAll(new Configuration([.. members.Members, learner], []), HelloOf));
        Assert.Equal(FeatureLevels.Oldest, FeatureLevels.ReadByAll(new Configuration([.. members.Members, learner with { Node = null }], []), HelloOf));
    }

    [Fact]
    public void A_node_that_cannot_read_the_log_is_refused_and_told_to_be_updated()
    {
        var hello = Subject.HelloOf(2) with { FeatureLevel = 7 };
        Assert.Null(FeatureLevels.Validate(hello, inUse: 7));
        Assert.Contains("feature level 8, but node 2 (label 2) supports levels up to 7: start it with a later release", FeatureLevels.Validate(hello, inUse: 8), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_of_0_5_0_is_told_how_to_upgrade_even_if_it_could_read_the_log() => Assert.EndsWith(
        PeerProtocol.UpgradeAdvice, FeatureLevels.Validate(Subject.HelloOf(2) with { FeatureLevel = 6 }, inUse: 6), StringComparison.Ordinal);
}
