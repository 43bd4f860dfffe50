using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Tests.Peers;
using Lutra.Raft;

namespace Lutra.Node.Tests.Formation;

public sealed class RecentRefusalTests
{
    [Theory]
    [InlineData("clone:1", "member:1", 1)]
    [InlineData("member:1", "member:1", 1)]
    [InlineData("clone:1", "clone:1", 0)]
    public void A_clone_is_reported_until_the_member_moves_to_its_address(string cloneAt, string memberAt, int reported)
    {
        var members = new ClusterMembers(new LocalNode(new NodeId(1), Label.Parse("1"), "self:1", "self:1", PeerList.None, Join: false));
        var refusals = new RecentRefusals(members, OptionNames.Serve);
        var hello = PeerWorld.Hello(2, PeerWorld.ClusterA);
        members.Change(At("member:1"));
        refusals.Add(hello with { PeerAddress = cloneAt }, new PeerRefusal(RefusalCause.ReceiverIsClone, ""), byPeer: false, nowMs: 0);

        members.Change(At(memberAt));
        refusals.Accepted(hello with { PeerAddress = memberAt });
        refusals.Tick(nowMs: 1, _ => true);
        Assert.Equal(reported, refusals.Reports.Length);

        Configuration At(string address) => new([new Member(new MemberId(2), hello.Node, "2", address, address, MemberRole.Voter)], []);
    }
}
