namespace Lutra.Server.Diagnostics;

public enum LogFormat
{
    /// <summary>One line per event: time, level, source, message.</summary>
    Plain,

    /// <summary>One JSON object per line.</summary>
    Json,
}
