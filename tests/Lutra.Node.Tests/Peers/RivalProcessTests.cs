using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Tests.Peers;

/// <summary>Node 1 is connected with node 2, and a second process of node 2 dials it from the address of node 9 (pitfall D11).</summary>
public sealed class RivalProcessTests
{
    private static readonly Hello First = PeerWorld.Hello(2, PeerWorld.ClusterA) with { Boots = 5, Run = 50 };

    private readonly PeerWorld world = new();
    private readonly PeerNode witness;

    public RivalProcessTests() => witness = world.Start(1);

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void D11_a_second_process_is_a_clone_while_the_known_one_answers(ulong boots)
    {
        witness.Evidence = [new MemberEvidence(First.Node, First.Start, default, default)];
        var first = Connect(2, First);
        var second = Connect(9, Elsewhere(boots));
        Assert.Equal(First.Start, witness.Exchange.HelloOf(First.Node)!.Start);
        Assert.Contains("refuses n9:1: ReceiverIsClone", witness.Events);
        Assert.Contains("refused by n1:1: ReceiverIsClone", second.Events);
        Assert.Equal(0, first.Count("lost") + second.Count("heard"));
    }

    [Fact]
    public void A_node_that_restarted_elsewhere_after_a_power_cut_waits_for_its_old_connection_to_end_and_is_not_reported()
    {
        Connect(2, First).CutPower();
        var second = Connect(9, Elsewhere(boots: 6));
        world.RunUntil(() => second.Connected.Count == 1, seconds: 5);
        Assert.Equal(0, witness.Count("refuse") + witness.Count("rejected") + second.Count("refuse") + second.Count("rejected"));
    }

    // Validating a hello is what answers an older copy's survey. An entry that arrived after that would be missing from the answer.
    [Fact]
    public void D11_a_hello_is_validated_only_after_the_connection_with_the_earlier_process_has_ended()
    {
        Connect(2, First).CutPower();
        List<bool> wasConnected = [];
        witness.Verdict = hello =>
        {
            wasConnected.Add(witness.Connected.Contains(hello.Node));
            return "It is an older copy.";
        };
        Connect(9, Elsewhere(boots: 4));
        world.RunUntil(() => wasConnected.Count > 0, seconds: 10);
        Assert.DoesNotContain(true, wasConnected);
    }

    [Fact]
    public void D11_the_original_is_not_called_a_clone_by_a_node_that_met_the_clone_first()
    {
        var clone = Connect(9, Elsewhere(boots: 6));
        var original = Connect(2, First);
        clone.Kill();
        world.RunUntil(() => original.Connected.Count == 1, seconds: 1);
        Assert.Equal(0, original.Count("refused"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void D11_of_two_copies_that_start_together_the_one_at_the_members_address_stays(bool cloneIsFirst)
    {
        var early = cloneIsFirst ? Connect(9, Elsewhere(boots: 5)) : null;
        witness.SetTargets(PeerWorld.To(2));
        var original = Connect(2, First);
        var clone = early ?? Connect(9, Elsewhere(boots: 5));
        Assert.Equal(First.Start, witness.Exchange.HelloOf(First.Node)!.Start);
        Assert.Contains("refused by n1:1: ReceiverIsClone", clone.Events);
        Assert.Equal(0, original.Count("refused"));
    }

    [Fact]
    public void D11_a_process_at_another_address_is_admitted_only_after_the_members_address_was_tried()
    {
        witness.SetTargets(PeerWorld.To(2));
        var moved = Connect(9, Elsewhere(boots: 5));
        Assert.Empty(moved.Connected);
        world.RunUntil(() => moved.Connected.Count == 1, seconds: 3);
    }

    [Fact]
    public void Evidence_arrives_with_the_hello()
    {
        MemberEvidence[] evidence = [new(First.Node, First.Start, new Term(3), new LogIndex(300))];
        witness.Evidence = evidence;
        Assert.Equal(evidence, Connect(2, First).Exchange.HelloOf(witness.Id)!.Evidence);
    }

    private static Hello Elsewhere(ulong boots) => First with { Boots = boots, Run = 99, PeerAddress = PeerWorld.Address(9) };

    private PeerNode Connect(ulong host, Hello hello)
    {
        var node = world.Start(host, hello);
        node.SetTargets(PeerWorld.To(1));
        world.RunFor(1);
        return node;
    }
}
