using Lutra.Node.Peers.Frames;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Network;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>Drops, duplicates and reorders Raft messages, some by a long time.</summary>
internal sealed class LostMessagesFault(FaultContext context) : Fault(context, Title)
{
    public const string Title = "lost-messages";

    // Half of the time it drops most or all messages of one kind, to one node or to all.
    public override void Start()
    {
        if (Random.Next(2) == 0)
            LoseOneKind();
        else
            LoseSome();
    }

    public override void Heal() => Context.Network.Shuffler = null;

    private void LoseOneKind()
    {
        var kind = (FrameKind)Random.Next((int)FrameKind.PreVoteRequest, (int)FrameKind.HeartbeatReply + 1);
        var to = Random.Next(2) == 0 ? null : Context.AnyNode(Random).Host;
        var loss = Random.LogUniform(0.1, 1);
        Context.Network.Shuffler = new MessageShuffler(Random, loss, duplicate: 0, hold: 0, (each, host) => each == kind && (to is null || host == to));
        Context.Note(null, $"messages: {loss:P1} of {kind} to {to ?? "all"} lost");
    }

    private void LoseSome()
    {
        var (loss, duplicate, hold) = (Random.Next(2) * Random.LogUniform(0.001, 0.3), Random.Next(2) * Random.LogUniform(0.001, 0.2), Random.LogUniform(0.005, 0.3));
        Context.Network.Shuffler = new MessageShuffler(Random, loss, duplicate, hold);
        Context.Note(null, $"messages: {loss:P1} lost, {duplicate:P1} twice, {hold:P1} again later");
    }
}
