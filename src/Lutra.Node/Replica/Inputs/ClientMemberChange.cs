using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Replica.Inputs;

/// <summary>A membership change of this process. Posted to the loop once and answered once.</summary>
internal abstract class ClientMemberChange : LoopInput
{
    public required MemberChange Change { get; init; }

    public required long DeadlineMillis { get; init; }

    public abstract void Answered(MemberChangeOutcome answer);

    internal sealed override void Refuse() => Answered(MemberChangeOutcome.Refuse(LutraError.Stopped, "The node has stopped."));
}
