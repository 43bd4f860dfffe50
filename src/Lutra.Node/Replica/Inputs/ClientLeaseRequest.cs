using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Replica.Inputs;

/// <summary>A lease request of this process. Posted to the loop once and answered once.</summary>
internal abstract class ClientLeaseRequest : LoopInput
{
    public LeaseQuestion Question { get; protected init; }

    public long DeadlineMillis { get; protected init; }

    public abstract void Answered(LeaseAnswer answer);

    internal sealed override void Refuse() => Answered(new LeaseAnswer(LutraError.Stopped, "The node has stopped.", 0, 0));
}
