using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Lutra.Server.Logging;

/// <summary>Adds the journal's priority to another format. .NET's own formatter for systemd has different lines, and no JSON.</summary>
internal sealed class JournalFormatter(ConsoleFormatter inner, IOptionsMonitor<ConsoleLoggerOptions> options) : ConsoleFormatter(inner.Name)
{
    /// <summary>Replaces the console's provider with one that wraps all formatters, also those that are registered later.</summary>
    public static void WrapAll(IServiceCollection services)
    {
        if (services.FirstOrDefault(service => service.ImplementationType == typeof(ConsoleLoggerProvider)) is not { } usual)
            return;
        services.Remove(usual);
        services.AddSingleton<ILoggerProvider, ConsoleLoggerProvider>(static provider =>
        {
            var console = provider.GetRequiredService<IOptionsMonitor<ConsoleLoggerOptions>>();
            return new(console, provider.GetServices<ConsoleFormatter>().Select(formatter => new JournalFormatter(formatter, console)));
        });
    }

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        using var lines = new StringWriter(CultureInfo.InvariantCulture);
        inner.Write(logEntry, scopeProvider, lines);
        var stream = logEntry.LogLevel >= options.CurrentValue.LogToStandardErrorThreshold ? JournalStream.Error : JournalStream.Output;
        textWriter.Write(stream.WithPriority(logEntry.LogLevel, lines.ToString()));
    }
}
