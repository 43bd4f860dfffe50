using System.Buffers;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Peers.Links;

internal enum LinkState
{
    /// <summary>Dialled, not connected yet.</summary>
    Opening,

    /// <summary>Connected, no valid hello yet.</summary>
    AwaitingHello,

    /// <summary>The other end's hello was accepted.</summary>
    Established,

    /// <summary>Sends its last frames, then closes. Nothing is read any more.</summary>
    Closing,

    Closed,
}

/// <summary>One connection. Network callbacks go to the inbox from any thread; everything else is loop only.</summary>
internal sealed class PeerLink(long number, LinkInbox inbox, PeerOptions options, DialTarget? target) : IConnectionHandler
{
    private readonly Lock gate = new();
    private int unreadBytes;
    private bool isPaused;

    /// <summary>Increases with each connection of a node.</summary>
    public long Number => number;

    /// <summary>The dialled target; null if the other end dialled.</summary>
    public DialTarget? Target => target;

    public bool IsDialled => target is not null;

    /// <summary>Whether the other end's certificate covers a host; null: no certificate was required.</summary>
    public Func<string, bool>? Proves { get; init; }

    public LinkState State { get; set; } = LinkState.Opening;

    public IConnection? Connection { get; private set; }

    public FrameParser Parser { get; } = new();

    public OutgoingQueue Outgoing { get; } = new(options);

    /// <summary>The other end's latest accepted hello, or null.</summary>
    public Hello? Hello { get; set; }

    /// <summary>The last hello sent on this connection, or null.</summary>
    public Hello? Said { get; set; }

    /// <summary>The deadline for the hello, or for closing.</summary>
    public long DeadlineMs { get; set; }

    public long EstablishedMs { get; set; }

    /// <summary>When to close a connection that is redundant and was dialled by this node, or null.</summary>
    public long? RedundantAtMs { get; set; }

    /// <summary>Dialled for a target that no longer exists.</summary>
    public bool IsUnwanted { get; set; }

    public long LastReceivedMs { get; set; }

    public long NextPingMs { get; set; }

    public long? RoundTripMs { get; set; }

    /// <summary>When the last ping that the peer has responded to was sent. What was written before it has arrived.</summary>
    public long DeliveredMs { get; set; }

    /// <summary>When the last ping was sent: in milliseconds, which it carries, and with full precision.</summary>
    public (long Ms, long Timestamp) PingedAt { get; set; }

    /// <summary>The metrics of the peer, once accepted.</summary>
    public PeerMetrics? Measures { get; set; }

    public long ReceivedBytes { get; private set; }

    public string Remote => Connection?.Remote ?? target?.Address ?? "?";

    /// <summary>This node has paused reading, so silence says nothing about the other end.</summary>
    public bool IsPaused
    {
        get
        {
            lock (gate)
                return isPaused;
        }
    }

    void IConnectionHandler.Opened(IConnection connection) => inbox.Post(new LinkInput(this, LinkInputKind.Opened, connection));

    void IConnectionHandler.Received(IConnection connection, ReadOnlySpan<byte> bytes)
    {
        var chunk = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(chunk);
        lock (gate)
        {
            unreadBytes += bytes.Length;
            if (!isPaused && unreadBytes > options.UnreadBytesMax)
            {
                isPaused = true;
                connection.Pause();
            }
        }

        inbox.Post(new LinkInput(this, LinkInputKind.Bytes, connection, chunk, bytes.Length));
    }

    void IConnectionHandler.Sent(IConnection connection, int bytes) => Outgoing.Sent(bytes);

    void IConnectionHandler.Closed(IConnection? connection, CloseReason reason, string message) =>
        inbox.Post(new LinkInput(this, LinkInputKind.Closed, connection, Reason: reason, Message: message));

    public void Attach(IConnection connection)
    {
        Connection = connection;
        Outgoing.Attach(connection);
    }

    /// <summary>The loop has processed a chunk.</summary>
    public void ChunkRead(LinkInput input)
    {
        ArrayPool<byte>.Shared.Return(input.Chunk!);
        ReceivedBytes += input.Length;
        lock (gate)
        {
            unreadBytes -= input.Length;
            if (!isPaused || unreadBytes > options.UnreadBytesMax / 2)
                return;

            isPaused = false;
            input.Connection!.Resume();
        }
    }
}
