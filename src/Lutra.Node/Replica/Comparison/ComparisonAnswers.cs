using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Comparison;

/// <summary>Answers the leader's requests for hashes, and learns from it that this node's data is wrong. Loop only.</summary>
/// <param name="onLoop">Runs an action on the loop.</param>
/// <param name="differs">Called when the leader says that this node's data differs from that of the majority.</param>
internal sealed class ComparisonAnswers(
    RaftNode raft, PeerConnections peers, HashStage hashing, Action<Action> onLoop, Action<DifferentData> differs)
{
    // More than a leader hashes at a time: if this node has merged less, it must read more old versions.
    private const long ReadBytesMax = 64 * 1024 * 1024;

    private (NodeId Leader, ulong Number, LogIndex Applied)? answered;

    /// <summary>False if the frame belongs to something else.</summary>
    public bool Receive(NodeId from, PeerFrame frame)
    {
        switch (frame)
        {
            case HashWantedFrame wanted:
                if (from == raft.Leader)
                    hashing.Begin(new HashJob(wanted.Piece.From, wanted.Piece, ReadBytesMax,
                        hashed => onLoop(() => Answer(from, wanted, hashed))));
                return true;
            case DataDiffersFrame told:
                if (from == raft.Leader && answered is { } last && last.Leader == from && last.Number == told.Number)
                    differs(new DifferentData(last.Applied, told.Others));
                return true;
            default:
                return false;
        }
    }

    private void Answer(NodeId leader, HashWantedFrame wanted, HashedPiece? hashed)
    {
        answered = hashed is null ? null : (leader, wanted.Number, wanted.Piece.Applied);
        peers.Send(leader, new HashFrame(wanted.Number, hashed?.Hash));
    }
}
