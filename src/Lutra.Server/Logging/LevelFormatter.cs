using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Lutra.Server.Logging;

/// <summary>Adds the field <c>level</c> to .NET's JSON format, because log collectors look for it and not for <c>LogLevel</c>.</summary>
internal sealed class LevelFormatter(ConsoleFormatter json) : ConsoleFormatter(json.Name)
{
    /// <summary>The names are those of etcd's log.</summary>
    public static string NameOf(LogLevel level) => level switch
    {
        <= LogLevel.Debug => "debug",
        LogLevel.Information => "info",
        LogLevel.Warning => "warn",
        LogLevel.Error => "error",
        _ => "fatal",
    };

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        using var line = new StringWriter(CultureInfo.InvariantCulture);
        json.Write(logEntry, scopeProvider, line);

        // An event without a message or an exception has no line.
        if (line.ToString() is ['{', .. var fields])
            textWriter.Write($"{{\"level\":\"{NameOf(logEntry.LogLevel)}\",{fields}");
    }
}
