using Microsoft.Extensions.Logging;

namespace Lutra.Server.Logging;

/// <summary>The server's log messages. Their event ids do not change.</summary>
internal static partial class Log
{
    [LoggerMessage(100, LogLevel.Information, "Listening on {Addresses}")]
    public static partial void Listening(this ILogger logger, string addresses);

    [LoggerMessage(101, LogLevel.Information, "Stopping: draining client connections")]
    public static partial void Stopping(this ILogger logger);

    [LoggerMessage(102, LogLevel.Information, "Stopped")]
    public static partial void Stopped(this ILogger logger);

    [LoggerMessage(103, LogLevel.Warning, "{Line}")]
    public static partial void LinesDropped(this ILogger logger, string line);

    [LoggerMessage(110, LogLevel.Error, "{Method} failed unexpectedly; this is a bug")]
    public static partial void RequestFailed(this ILogger logger, string method, Exception failure);

    [LoggerMessage(111, LogLevel.Information, "The peer stream from {Remote} failed: {Reason}")]
    public static partial void PeerStreamBroke(this ILogger logger, string remote, string reason);

    [LoggerMessage(112, LogLevel.Warning,
        "Slow request: {Request} took {Duration}. It was the slowest of the last 10 s; {Suppressed} more took over {Threshold}. "
        + "Its request had {RequestSize}, and its response {ResponseSize}.")]
    public static partial void SlowRequest(
        this ILogger logger, string request, string duration, long suppressed, string threshold, string requestSize, string responseSize);

    [LoggerMessage(120, LogLevel.Debug, "Closed the connection from {Remote}: it sent nothing for {Seconds} seconds")]
    public static partial void ProtocolNotDetected(this ILogger logger, string? remote, double seconds);

    [LoggerMessage(121, LogLevel.Warning,
        "Closed the connection from {Remote}: the limit of {Limit} connections without a request is reached")]
    public static partial void TooManySilentConnections(this ILogger logger, string? remote, int limit);

    [LoggerMessage(122, LogLevel.Information, "{Remote} used TLS at a cleartext address")]
    public static partial void TlsOnCleartextAddress(this ILogger logger, string? remote);

    [LoggerMessage(126, LogLevel.Information, "{Line}")]
    public static partial void LateAddress(this ILogger logger, string line);

    [LoggerMessage(123, LogLevel.Warning, "{Line}")]
    public static partial void TlsStatus(this ILogger logger, string line);

    [LoggerMessage(124, LogLevel.Warning,
        "Closing new connections: the {Limit} is reached with {Count} open ones, {HostCount} of them from {Host}. Look for a client that leaks connections.")]
    public static partial void TooManyConnections(this ILogger logger, int count, string limit, int hostCount, string host);

    [LoggerMessage(125, LogLevel.Warning,
        "Closing {Surplus} throttled connections of {Count}, mostly from {Host}: they leave so little memory that "
        + "garbage collection stalls the node. Raise {Option}, or use fewer connections.")]
    public static partial void ConnectionsStallProcess(this ILogger logger, int surplus, int count, string host, string option);

    [LoggerMessage(EventId = 145, Message = "{Line}")]
    public static partial void Audit(this ILogger logger, LogLevel level, string line);

    [LoggerMessage(150, LogLevel.Warning, "{Finding}")]
    public static partial void Begins(this ILogger logger, string finding);

    [LoggerMessage(151, LogLevel.Information, "{Text}")]
    public static partial void Ends(this ILogger logger, string text);

    [LoggerMessage(152, LogLevel.Information, "{Summary}")]
    public static partial void Summary(this ILogger logger, string summary);

    [LoggerMessage(130, LogLevel.Error, "The call {Method} failed unexpectedly; this is a bug")]
    public static partial void EtcdCallFailed(this ILogger logger, string method, Exception failure);
}
