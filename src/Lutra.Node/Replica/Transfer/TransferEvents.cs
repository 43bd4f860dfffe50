using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Transfer;

/// <param name="Wake">The stage has work.</param>
/// <param name="Send">Sends a frame; loop only.</param>
/// <param name="SendLater">Posts a frame to the loop; thread-safe.</param>
/// <param name="Received">All files are verified and durable; called from any thread.</param>
internal sealed record TransferEvents(
    Action<IStage> Wake, Action<NodeId, PeerFrame> Send, Action<NodeId, PeerFrame> SendLater, Action<IncomingTransfer> Received);
