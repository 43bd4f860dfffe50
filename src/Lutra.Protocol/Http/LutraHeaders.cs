namespace Lutra.Protocol.Http;

/// <summary>Lutra's own headers, and the protocol name for peers.</summary>
internal static class LutraHeaders
{
    /// <summary>Response header: the revision of the store that was read or written.</summary>
    public const string Revision = "Lutra-Revision";

    /// <summary>Request header of writes: a retry with the same key has no further effect and gets the same answer.</summary>
    public const string IdempotencyKey = "Idempotency-Key";

    /// <summary>
    /// gRPC metadata that identifies Lutra's own client, which understands the following headers. In lower case, as HTTP/2 requires.
    /// </summary>
    public const string GrpcClient = "lutra-client";

    /// <summary>The version of the server. It tells the client that the server is Lutra and supports idempotency keys.</summary>
    public const string GrpcServer = "lutra-version";

    /// <summary>The store's own error code, one of <see cref="ProblemCodes"/>.</summary>
    public const string GrpcErrorCode = "lutra-error";

    /// <summary>The store's own error message, percent-encoded.</summary>
    public const string GrpcErrorDetail = "lutra-detail";

    /// <summary>The leader's label, percent-encoded, if known.</summary>
    public const string GrpcLeader = "lutra-leader";

    /// <summary>The leader's client address (<c>host:port</c>), percent-encoded, if known.</summary>
    public const string GrpcLeaderAddress = "lutra-leader-address";

    /// <summary>The value of <c>Upgrade</c> in a peer's <c>GET /raft/stream</c>.</summary>
    public const string PeerProtocol = "lutra-raft";

    /// <summary>Response header of REST and gRPC: the node is slow or has no leader, so clients should prefer another.</summary>
    internal const string Degraded = "lutra-degraded";

    /// <summary>Request header of REST, the same as <c>require_leader</c>. Older nodes ignore it, but refuse the parameter.</summary>
    internal const string RequireLeader = "Lutra-Require-Leader";

    /// <summary>Request header of REST: a snapshot is refused, and not queued, while others use the node's memory for snapshots.</summary>
    internal const string NoWait = "Lutra-No-Wait";
}
