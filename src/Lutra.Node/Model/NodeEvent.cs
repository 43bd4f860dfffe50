namespace Lutra.Node;

/// <summary>The severity of a line in a node's log.</summary>
public enum NodeEventLevel
{
    /// <summary>A normal event, such as an election.</summary>
    Information,

    /// <summary>Something that may need an operator.</summary>
    Warning,

    /// <summary>Something has failed.</summary>
    Error,
}

/// <summary>A line for the log.</summary>
/// <param name="Level">How serious it is.</param>
/// <param name="Message">One line of text.</param>
public sealed record NodeEvent(NodeEventLevel Level, string Message)
{
    /// <summary>It says who did something, and is logged at every log level.</summary>
    internal bool IsAudit { get; init; }
}
