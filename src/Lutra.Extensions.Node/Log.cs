using Lutra.Node;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Node;

/// <summary>The log of the node in the host's logging.</summary>
internal static partial class Log
{
    public static void Event(this ILogger logger, NodeEvent line) => logger.NodeLine(
        line.Level switch
        {
            NodeEventLevel.Error => LogLevel.Error,
            NodeEventLevel.Warning => LogLevel.Warning,
            _ => LogLevel.Information,
        },
        line.Message);

    [LoggerMessage(1, LogLevel.Critical, "The Lutra node failed; stopping the application.")]
    public static partial void NodeFailed(this ILogger logger, Exception failure);

    [LoggerMessage(3, LogLevel.Warning,
        "InMemory is set: the node has no peers or source, serves no clients, writes no backup, and loses its data when it stops.")]
    public static partial void InMemory(this ILogger logger);

    [LoggerMessage(EventId = 2, Message = "{Line}")]
    private static partial void NodeLine(this ILogger logger, LogLevel level, string line);
}
