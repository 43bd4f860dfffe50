using Lutra.Node.Formation;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Members;
using Lutra.Raft;

namespace Lutra.Node.Tests.Members;

/// <summary>The URLs of members that run with etcd's options.</summary>
public sealed class MemberUrlTests
{
    private const string First = "https://n1:1 https://n1:2 one";
    private const string Second = "https://n2:1 https://n2:2 two";

    [Theory]
    [InlineData("http://n2:1 http://n2:2 two", true)]
    [InlineData("http://n2:1,https://n2:1 http://n2:2 two", false)]
    [InlineData(Second, false)]
    [InlineData("http://n2:1  ", false)]
    [InlineData("", false)]
    public void A_node_with_TLS_dials_only_members_in_cleartext_that_have_announced_it(string attributes, bool isAllowed)
    {
        var urls = Secure();
        urls.Follow(Of(MemberOf(1, First), MemberOf(2, attributes)), new NodeId(1));
        Assert.Equal(isAllowed, urls.AllowsCleartext("n2:1"));
        Assert.False(urls.AllowsCleartext("n3:1"));
    }

    [Fact]
    public void Configurations_from_before_a_node_joined_and_its_options_afterwards_allow_no_cleartext()
    {
        var urls = Secure(new HttpUrl(IsTls: false, "n3:1"));
        urls.Follow(Of(MemberOf(2, "http://n2:1 http://n2:2 two")), new NodeId(1));
        Assert.Equal((false, true), (urls.AllowsCleartext("n2:1"), urls.AllowsCleartext("n3:1")));
        urls.Follow(Of(MemberOf(1, First), MemberOf(2, Second)), new NodeId(1));
        Assert.False(urls.AllowsCleartext("n3:1"));
    }

    [Theory]
    [InlineData("http://moved:1,http://other:1 http://old:2 old", "http://moved:1,http://other:1 https://n1:2 one")]
    [InlineData("", "https://moved:1 https://n1:2 one")]
    public void A_member_announces_the_recorded_peer_URLs_with_its_own_name_and_client_URLs(string recorded, string announced)
    {
        var urls = Secure();
        urls.Follow(Of(MemberOf(1, recorded) with { PeerAddress = "moved:1" }), new NodeId(1));
        Assert.Equal(("moved:1", announced), (urls.PeerAddress, urls.Attributes));
    }

    [Theory]
    [InlineData(false, First, "")]
    [InlineData(true, "", "")]
    [InlineData(true, First, First)]
    public void URLs_are_first_stored_when_every_member_is_connected(bool isConnected, string announced, string stored)
    {
        var members = Of(MemberOf(1, ""), MemberOf(2, ""));
        var other = isConnected ? HelloOf(2, "") : null;
        var completed = MemberAttributes.Complete(members, members.Members, node => node.Value == 1 ? HelloOf(1, announced) : other);
        Assert.Equal([stored, ""], completed.Select(member => member.Attributes));
    }

    [Fact]
    public void An_announcement_does_not_undo_an_update()
    {
        var members = Of(MemberOf(1, First));
        var update = new ChangeWithUrls(new MoveMember("1", "n1:1"), "http://n1:1,http://n9:1  ");
        var updated = new MemberPlanner(members, isRepeated: false, _ => HelloOf(1, First), new Random(1)).Plan(update).Target!;
        var completed = MemberAttributes.Complete(members, updated, _ => HelloOf(1, "https://n1:1 https://n1:3 renamed"));
        Assert.Equal("http://n1:1,http://n9:1 https://n1:3 renamed", Assert.Single(completed).Attributes);
    }

    [Fact]
    public void A_replacement_at_the_same_place_keeps_all_peer_URLs()
    {
        var members = Of(MemberOf(1, "http://n1:1,http://n9:1 http://n1:2 one"), MemberOf(2, ""));
        var replaced = new MemberPlanner(members, isRepeated: false, _ => null, new Random(1)).Plan(new ReplaceMember("1")).Target!;
        Assert.Equal("http://n1:1,http://n9:1  ", replaced.Single(member => member.Node is null).Attributes);
    }

    [Theory]
    [InlineData("n1:1", "0.0.0.0:1", true, null)]
    [InlineData("n1:1", "0.0.0.0:7", true, "0.0.0.0:7")]
    [InlineData("new:1", "new:1", true, null)]
    [InlineData("new:1", "0.0.0.0:1", true, "n1:1")]
    [InlineData("new:1", "0.0.0.0:1", false, "0.0.0.0:1")]
    public void A_member_says_where_it_is_unless_its_options_name_the_recorded_address(
        string recorded, string listener, bool isGiven, string? configured)
    {
        var options = new UrlOptions(MemberUrls.TryParse(First)!, [new HttpUrl(IsTls: false, listener)], []) { HasPeerUrls = isGiven };
        var urls = new OwnUrls(options);
        urls.Follow(Of(MemberOf(1, $"http://{recorded} http://n1:2 one") with { PeerAddress = recorded }), new NodeId(1));
        Assert.Equal(configured, urls.ConfiguredAddress);
    }

    [Theory]
    [InlineData(First, "moved:1")]
    [InlineData("", null)]
    public void Before_URLs_are_stored_an_update_moves_a_running_member_unless_it_reports_its_address(string announced, string? moved)
    {
        var planner = new MemberPlanner(Of(MemberOf(1, "")), isRepeated: false, _ => HelloOf(1, announced), new Random(1));
        Assert.Equal(moved, planner.Plan(new MoveMember("1", "moved:1")).Target?.Single().PeerAddress);
    }

    [Theory]
    [InlineData(true, "", "n1:1")]
    [InlineData(false, "", "old:1")]
    [InlineData(true, "https://old:1 https://n1:2 one", "old:1")]
    public void Until_URLs_are_stored_a_member_announces_the_address_that_it_was_given(bool isGiven, string recorded, string announced)
    {
        var urls = new OwnUrls(new UrlOptions(MemberUrls.TryParse(First)!, [], []) { HasPeerUrls = isGiven });
        urls.Follow(Of(MemberOf(1, recorded) with { PeerAddress = "old:1" }), new NodeId(1));
        Assert.Equal(announced, urls.PeerAddress);
    }

    [Fact]
    public void Only_a_configuration_with_attributes_has_the_newer_format()
    {
        var members = Of(MemberOf(1, First), MemberOf(2, ""));
        Assert.Equal(members.Members.ToArray(), Configuration.Decode(members.Encode()).Members.ToArray());
        Assert.Equal((3, 2), (members.Encode()[0], Of(MemberOf(1, "")).Encode()[0]));
    }

    [Fact]
    public void Another_cluster_name_is_accepted_only_for_joining_and_within_one_cluster()
    {
        var (member, joined) = (HelloOf(1, First), HelloOf(2, Second) with { ClusterName = "other" });
        var empty = joined with { Cluster = null, Stage = FormationStage.Fresh };
        Assert.NotNull(Handshake.Validate(member, empty, dialled: null));
        Assert.Null(Handshake.Validate(member, empty with { JoinsUnderAnyName = true }, dialled: null));
        Assert.Null(Handshake.Validate(member, joined, dialled: null));
    }

    private static OwnUrls Secure(params HttpUrl[] initialPeers) =>
        new(new UrlOptions(MemberUrls.TryParse(First)!, [new HttpUrl(IsTls: true, "0.0.0.0:1")], initialPeers));

    private static Configuration Of(params Member[] members) => new(members, []);

    private static Member MemberOf(ulong id, string attributes) =>
        new(new MemberId(id), new NodeId(id), $"{id}", $"n{id}:1", $"n{id}:2", MemberRole.Voter) { Attributes = attributes };

    private static Hello HelloOf(ulong id, string attributes) => new(
        PeerProtocol.Min, PeerProtocol.Max, "1", new ClusterId(1), new NodeId(id), null, $"{id}", true, 1, $"n{id}:1", $"n{id}:2",
        FormationStage.Begun, [], default)
    { Attributes = attributes };
}
