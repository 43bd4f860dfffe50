using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Inputs;

namespace Lutra.Node.Replica.Members;

/// <summary>
/// The request of a node that wants to join. Only refusals are sent back: the node learns of its admission from the committed
/// configuration.
/// </summary>
internal sealed class NodeAdmission(Hello hello, PeerConnections peers) : ClientMemberChange
{
    public override void Answered(MemberChangeOutcome answer)
    {
        if (answer.Error is not null)
            peers.Send(hello.Node, new FormationFrame(new JoinRefused(answer.Message ?? "")));
    }
}
