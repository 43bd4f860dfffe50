using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Peers.Links;

/// <summary>
/// The priority of waiting frames: an earlier lane goes out completely before a later one. Table transfers and bursts of writes therefore
/// do not delay heartbeats, votes and replies.
/// </summary>
internal enum Lane
{
    /// <summary>Small frames that somebody waits for.</summary>
    Urgent,

    /// <summary>Entries and proposed commands. They share a lane, so that appends stay in order.</summary>
    Log,

    /// <summary>Table transfers.</summary>
    Bulk,
}

internal static class Lanes
{
    public static Lane Of(PeerFrame frame) => frame switch
    {
        TransferChunkFrame => Lane.Bulk,
        ProposeFrame or RaftFrame { Message: AppendRequest } => Lane.Log,
        _ => Lane.Urgent,
    };
}
