namespace Lutra.Node.Peers.Frames;

/// <summary>The first byte of a frame's body. Numbers are never reused; 0 is invalid.</summary>
internal enum FrameKind : byte
{
    Hello = 1,
    Refused = 2,
    Ping = 3,
    Pong = 4,

    // RaftCodec reads the kinds from here to HeartbeatReplyWithDurable.
    PreVoteRequest = 16,
    PreVoteReply = 17,
    VoteRequest = 18,
    VoteReply = 19,
    TimeoutNow = 20,
    AppendRequest = 21,
    AppendAccepted = 22,
    AppendRejected = 23,
    Heartbeat = 24,
    HeartbeatReply = 25,
    SnapshotOffer = 26,
    ReadIndexRequest = 27,
    ReadIndexReply = 28,
    AppendWithOffer = 29,
    HeartbeatReplyWithDurable = 30,

    Propose = 40,
    ProposeReply = 41,
    Room = 42,
    Formation = 43,
    Lease = 44,
    LeaseReply = 45,
    MemberChange = 46,
    MemberChangeOutcome = 47,

    TransferBegin = 48,
    TransferChunk = 49,
    TransferWanted = 50,
    TransferEnded = 51,
    StateWanted = 52,

    HashWanted = 53,
    Hash = 54,
    DataDiffers = 55,

    Lag = 56,
    HistoryAges = 57,
    Quota = 58,
    Report = 59,
    Backup = 60,
    Latency = 61,

    Evidence = 78,
}
