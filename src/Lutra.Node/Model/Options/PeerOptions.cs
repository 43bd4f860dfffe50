namespace Lutra.Node.Model.Options;

/// <summary>Settings of the peer protocol, times in milliseconds.</summary>
internal sealed record PeerOptions
{
    /// <summary>How long a new connection may take until its hello arrives.</summary>
    public long HelloTimeoutMs { get; init; } = 5_000;

    /// <summary>The interval of pings, which measure the round trip and detect dead connections.</summary>
    public long PingIntervalMs { get; init; } = 1_000;

    /// <summary>A connection without any received data for this long is closed and dialled again.</summary>
    public long SilenceMaxMs { get; init; } = 5_000;

    /// <summary>The delay after the first failed attempt. Doubles with each attempt, with jitter.</summary>
    public long BackoffMinMs { get; init; } = 50;

    /// <summary>Short, because a node that lost its directory must hear from the members before it creates a cluster.</summary>
    public long BackoffMaxMs { get; init; } = 400;

    /// <summary>A refusal that recurs with every attempt is logged at this interval.</summary>
    public long RefusalLogIntervalMs { get; init; } = 10_000;

    /// <summary>No frame is queued once this many bytes wait in a lane.</summary>
    public int QueueBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>The same for table transfers.</summary>
    public int BulkQueueBytesMax { get; init; } = 2 * 1024 * 1024;

    /// <summary>Reading from a connection pauses while more unprocessed bytes than this are waiting.</summary>
    public int UnreadBytesMax { get; init; } = 1024 * 1024;

    /// <summary>The maximum number of accepted connections without a valid hello; more are closed at once.</summary>
    public int AwaitingHelloMax { get; init; } = 64;

    /// <summary>The maximum number of connections; more are closed at once.</summary>
    public int ConnectionsMax { get; init; } = 512;

    /// <summary>Returns the state of this node's certificates without blocking. Null: it has none.</summary>
    public Func<Tls.PeerTrust>? Trust { get; init; }
}
