using Lutra.Raft;
using Lutra.Storage.Measures;

namespace Lutra.Node.Peers.Links;

/// <summary>A connected peer.</summary>
/// <param name="Dialled">True if this node dialled, false if the peer did.</param>
/// <param name="RoundTripMs">Of the last ping; null before the first answer.</param>
/// <param name="QueuedBytes">Waiting to be sent.</param>
/// <param name="DroppedFrames">Frames dropped because the queue was full.</param>
/// <param name="SilentMs">The time since anything was received.</param>
internal sealed record PeerStatus(
    NodeId Node, string Label, string Remote, bool Dialled, long? RoundTripMs, long BytesSent, long BytesReceived, long QueuedBytes,
    long DroppedFrames, long SilentMs);

/// <param name="RoundTrips">Null: it was never connected.</param>
/// <param name="QueuedBytes">Waiting to be sent.</param>
/// <param name="DroppedFrames">Frames dropped because the queue was full.</param>
/// <param name="UndeliverableFrames">Frames dropped because the peer was not connected.</param>
internal sealed record PeerTraffic(
    bool IsConnected, DurationCounts? RoundTrips, long SentBytes, long ReceivedBytes, long QueuedBytes, long DroppedFrames, long UndeliverableFrames)
{
    public static PeerTraffic None { get; } = new(false, null, 0, 0, 0, 0, 0);
}

/// <summary>Counters over all connections of a node since its start.</summary>
/// <param name="Dialled">Attempts by this node.</param>
/// <param name="RejectedHandshakes">Connections closed because of a hello.</param>
/// <param name="MalformedFrames">Connections closed because of invalid or unexpected frames.</param>
/// <param name="TimedOut">Connections closed because the other end was silent.</param>
internal sealed record PeerCounters(long Dialled, long RejectedHandshakes, long MalformedFrames, long TimedOut);
