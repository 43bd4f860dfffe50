using Lutra.Node.Formation;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Tests.Peers;
using Lutra.Raft;

namespace Lutra.Node.Tests.Formation;

public sealed class StopOrderTests
{
    // A letter for each node: Running, Wants to stop, Stopping, Opening its log, Down; a Learner that runs, a learner that Quits.
    [Theory]
    [InlineData("W", "")]
    [InlineData("RRW", "")]
    [InlineData("DRW", "3")]
    [InlineData("SRW", "3")]
    [InlineData("ORW", "3")]
    [InlineData("DRWL", "3")]
    [InlineData("DRRQ", "")]
    [InlineData("WRW", "1")]
    [InlineData("RRWWW", "3")]
    [InlineData("DRRRW", "")]
    [InlineData("DWW", "")]
    [InlineData("DDDRW", "")]
    public void Only_the_nodes_stay_that_the_others_need(string nodes, string expected)
    {
        var hellos = nodes.Select((state, at) => HelloOf((ulong)at + 1, state)).ToArray();
        var members = new Configuration([.. nodes.Select((state, at) => MemberOf((ulong)at + 1, state))], []);
        var staying = hellos.OfType<Hello>()
            .Where(own => own.WantsToStop && StopOrder.MustStay(members, own, node => hellos[node.Value - 1]));
        Assert.Equal(expected, string.Concat(staying.Select(hello => hello.Node.Value)));
    }

    private static Member MemberOf(ulong id, char state) => new(
        new MemberId(id), new NodeId(id), $"{id}", $"n{id}:1", $"n{id}:2", state is 'L' or 'Q' ? MemberRole.Learner : MemberRole.Voter);

    private static Hello? HelloOf(ulong id, char state) => state == 'D' ? null : PeerWorld.Hello(id, cluster: null) with
    {
        WantsToStop = state is 'W' or 'S' or 'Q',
        IsStopping = state == 'S',
        Opened = state == 'O' ? default : new OpenedLog(new Term(1), default),
    };
}
