using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Lutra.Server.Logging;

/// <summary>Adds the journal's priority to another format. .NET's own formatter for systemd has different lines, and no JSON.</summary>
internal sealed class JournalFormatter(ConsoleFormatter inner, IOptionsMonitor<ConsoleLoggerOptions> options) : ConsoleFormatter(inner.Name)
{
    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        using var lines = new StringWriter(CultureInfo.InvariantCulture);
        inner.Write(logEntry, scopeProvider, lines);
        var stream = logEntry.LogLevel >= options.CurrentValue.LogToStandardErrorThreshold ? JournalStream.Error : JournalStream.Output;
        textWriter.Write(stream.WithPriority(logEntry.LogLevel, lines.ToString()));
    }
}
