namespace Lutra.Node.Peers.Messages;

/// <summary>Why a connection is refused. The numbers are sent to peers, which read an unknown one as <see cref="Other"/>.</summary>
internal enum RefusalCause : byte
{
    Other = 0,

    /// <summary>Not an error: the receiver should dial again.</summary>
    Deferred = 1,

    /// <summary>The ends have different cluster names or cluster ids.</summary>
    OtherCluster = 2,

    /// <summary>The node at the address is not the one that was dialled.</summary>
    OtherNode = 3,

    /// <summary>The receiver runs on a copy of a directory whose node is running too.</summary>
    ReceiverIsClone = 4,

    /// <summary>The sender has found that it runs on an older copy of its directory.</summary>
    SenderIsOlderCopy = 5,

    /// <summary>The same for a receiver that has said so, or whose release cannot check itself.</summary>
    ReceiverIsOlderCopy = 6,

    /// <summary>The sender has a leader, although the receiver knows a state that the sender's directory lacks.</summary>
    ReceiverIsNewerCopy = 7,
}

/// <param name="Text">The reason, for the logs of both ends.</param>
internal sealed record PeerRefusal(RefusalCause Cause, string Text)
{
    /// <summary>This node's hello is sent before the refusal, so that the peer can check itself against its evidence.</summary>
    public bool ShowsEvidence { get; init; }

    /// <summary>Sent as the <see cref="Hello.Summary"/> of the refusal's hello.</summary>
    public DirectorySummary? Answer { get; init; }
}
