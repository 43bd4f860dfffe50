using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Transfer;
using Lutra.Raft;

namespace Lutra.Node.Replica.Repair;

/// <summary>Gets a whole state from another member, and tries the next one if a member cannot give it. Loop only.</summary>
internal sealed class StateFetch : IDisposable
{
    public const string Folder = "repair";

    private const long AskAgainMillis = 500;
    private const long AnswersWithinMillis = 3_000;
    // Verifying a large table takes some seconds, in which nothing is requested.
    private const long SendsWithinMillis = 15_000;

    private readonly NodeContext context;
    private readonly PeerConnections peers;
    private readonly FolderNeeds needs;
    private readonly Action<ReceivedState> done;
    private readonly TransferReceiver receiver;
    private NodeId? giver;
    private ulong transfer;
    private bool hasBegun;
    private bool isDone;
    private long askedMillis;
    private long heardMillis;

    /// <param name="onLoop">Runs an action on the loop.</param>
    public StateFetch(NodeContext context, PeerConnections peers, FolderNeeds needs, Action<Action> onLoop, Action<ReceivedState> done)
    {
        (this.context, this.peers, this.needs, this.done) = (context, peers, needs, done);
        receiver = new TransferReceiver(
            context.Files,
            new TransferEvents(context.Scheduler.Ready, (to, frame) => Send(to, frame),
                (to, frame) => onLoop(() => Send(to, frame)),
                received => onLoop(() => Complete(received))),
            Folder);
    }

    /// <summary>The label of the member that gives its state now; null: none can.</summary>
    public string? Giver => giver is { } node ? peers.HelloOf(node)?.Label : null;

    /// <summary>Why the last transfer ended early, or null.</summary>
    public string? Failure { get; private set; }

    public void Tick(long nowMillis)
    {
        if (isDone)
            return;
        receiver.Tick(nowMillis);
        if (giver is not { } asked || nowMillis - heardMillis > (hasBegun ? SendsWithinMillis : AnswersWithinMillis))
            AskNext(nowMillis);
        else if (!hasBegun && nowMillis - askedMillis >= AskAgainMillis)
            Ask(asked, nowMillis);
    }

    /// <summary>False if the frame belongs to something else.</summary>
    public bool Receive(NodeId from, PeerFrame frame)
    {
        var nowMillis = context.Clock.NowMillis;
        switch (frame)
        {
            case TransferBeginFrame begin when Is(from, begin.Transfer):
                // A state is too old if this node had committed an offer before the leader knew. The request is repeated.
                if (isDone || begin.Position.Index < needs.AtLeast || begin.Files.Count == 0)
                    return true;
                (hasBegun, heardMillis) = (true, nowMillis);
                receiver.Receive(from, begin, nowMillis);
                return true;
            case TransferChunkFrame chunk when Is(from, chunk.Transfer):
                heardMillis = nowMillis;
                receiver.Receive(from, chunk, nowMillis);
                return true;
            case TransferEndedFrame ended when Is(from, ended.Transfer):
                if (!isDone)
                    GiveUp(ended);
                return true;
            default:
                return false;
        }
    }

    public void Dispose() => receiver.Dispose();

    private bool Is(NodeId from, ulong id) => giver == from && transfer == id;

    private void AskNext(long nowMillis)
    {
        var able = peers.Status.Select(peer => peer.Node)
            .Where(node => !needs.NotFrom.Contains(node) && peers.HelloOf(node) is { HasBegun: true }).ToArray();
        if (able.Length == 0)
        {
            giver = null;
            return;
        }
        var next = giver is { } before ? able.Where(node => node.CompareTo(before) > 0).Append(able[0]).First() : able[context.Random.Next(able.Length)];
        (giver, transfer, hasBegun, heardMillis) = (next, (ulong)context.Random.NextInt64(1, long.MaxValue), false, nowMillis);
        Ask(next, nowMillis);
    }

    private void Ask(NodeId member, long nowMillis)
    {
        askedMillis = nowMillis;
        peers.Send(member, new StateWantedFrame(transfer, needs.AllCommitted ? StateWantedFrame.AllCommitted : needs.AtLeast, needs.Committed));
    }

    private void Send(NodeId to, PeerFrame frame)
    {
        peers.Send(to, frame);
        // What came was damaged, or could not be written.
        if (frame is TransferEndedFrame ended && Is(to, ended.Transfer))
            GiveUp(ended);
    }

    // The next tick asks another member.
    private void GiveUp(TransferEndedFrame ended) => (Failure, hasBegun, heardMillis) = (ended.Reason, false, long.MinValue / 2);

    private void Complete(IncomingTransfer received)
    {
        if (isDone || giver != received.Leader || transfer != received.Id || !receiver.Holds(received))
            return;
        isDone = true;
        done(new ReceivedState(received.Position, received.Configuration, received.Paths));
    }
}
