using Lutra.Node.Api.Audit;
using Lutra.Server.Logging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Lutra.Server.Diagnostics;

public enum LogFormat
{
    /// <summary>One line per event: time, level, source, message.</summary>
    Plain,

    /// <summary>One JSON object per line.</summary>
    Json,
}

/// <summary>Logs one line per event to standard error, so that standard output stays free for results.</summary>
internal static class LutraLogging
{
    private const string Timestamp = "yyyy-MM-dd'T'HH:mm:ss.fff'Z '";

    private static bool HasJournal => JournalStream.Error.IsConnected || JournalStream.Output.IsConnected;

    /// <summary>Sets up logging for a server process; its host and its node share it. The journal gets each line's priority.</summary>
    public static ILoggingBuilder AddLutraConsole(this ILoggingBuilder logging, LogFormat format, LogLevel minimum = LogLevel.Information)
    {
        logging.SetLevels(minimum);
        if (format == LogFormat.Json)
        {
            logging.AddJsonConsole(console =>
            {
                console.TimestampFormat = Timestamp.Replace(" ", "", StringComparison.Ordinal);
                console.UseUtcTimestamp = true;
            });
        }
        else
        {
            logging.AddSimpleConsole(console =>
            {
                console.SingleLine = true;
                console.TimestampFormat = Timestamp;
                console.UseUtcTimestamp = true;
                console.ColorBehavior = LoggerColorBehavior.Disabled;
            });
        }

        if (format == LogFormat.Json || HasJournal)
            WrapFormatters(logging.Services);
        return logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
    }

    /// <summary>
    /// ASP.NET's log line for each request would cost more than the request. It also creates a trace of each request while any level of
    /// that log is enabled, which costs 5 %; with a listener for traces it still does.
    /// </summary>
    internal static ILoggingBuilder SetLevels(this ILoggingBuilder logging, LogLevel minimum) =>
        logging.SetMinimumLevel(minimum).AddFilter(AuditLog.Category, LogLevel.Information)
            .AddFilter("Microsoft", LogLevel.Warning).AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);

    /// <summary>Replaces the console's provider with one that wraps all formatters, also those that are registered later.</summary>
    private static void WrapFormatters(IServiceCollection services)
    {
        if (services.FirstOrDefault(service => service.ImplementationType == typeof(ConsoleLoggerProvider)) is not { } usual)
            return;
        services.Remove(usual);
        services.AddSingleton<ILoggerProvider, ConsoleLoggerProvider>(static provider =>
        {
            var console = provider.GetRequiredService<IOptionsMonitor<ConsoleLoggerOptions>>();
            var formatters = provider.GetServices<ConsoleFormatter>()
                .Select(formatter => formatter.Name == ConsoleFormatterNames.Json ? new LevelFormatter(formatter) : formatter)
                .Select(formatter => HasJournal ? new JournalFormatter(formatter, console) : formatter);
            return new(console, formatters);
        });
    }
}
