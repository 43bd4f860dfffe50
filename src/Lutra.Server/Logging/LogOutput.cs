using System.Text;
using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Host;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Logging;

/// <summary>
/// Writes the log to a standard stream or a file. It waits for them, and a line that cannot be written throws, so that the node's
/// <see cref="LogQueue"/> counts it as dropped. Therefore all lines must pass through that queue.
/// </summary>
internal sealed class LogOutput : ILoggerProvider
{
    public const long FileBytesMax = 16 * 1024 * 1024;

    private readonly LogStyle style;
    private readonly Action<LogLevel, string> write;
    private readonly RotatingFile? file;

    /// <summary>Writes to a file, and keeps the current and the previous one.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public LogOutput(string path, LogStyle style)
    {
        this.style = style;
        file = new RotatingFile(path, FileBytesMax, 1, text => Write(new(Now, LogLevel.Warning, "Lutra.Node", 0, text))) { IsPrivate = false };
        write = (_, line) => file.Append(Encoding.UTF8.GetBytes(line));
        file.Append([]);
    }

    private LogOutput(TextWriter stream, JournalStream journal, LogStyle style) =>
        (this.style, write) = (style, (level, line) => stream.Write(journal.WithPriority(level, line)));

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public static LogOutput StandardError(LogStyle style) => new(Console.Error, JournalStream.Error, style);

    public static LogOutput StandardOutput(LogStyle style) => new(Console.Out, JournalStream.Output, style);

    /// <summary>
    /// A log with these outputs. It leaves out ASP.NET's line for each request, which would cost more than the request. ASP.NET also
    /// creates a trace of each request while any level of that log is enabled, which costs 5 %; with a listener for traces it still does.
    /// </summary>
    public static ILoggerFactory Open(LogLevel minimum, params IEnumerable<ILoggerProvider> outputs) =>
        new PrintableLogging(LoggerFactory.Create(logging =>
        {
            logging.SetMinimumLevel(minimum).AddFilter(AuditLog.Category, LogLevel.Information)
                .AddFilter("Microsoft", LogLevel.Warning).AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
            foreach (var output in outputs)
                logging.Services.AddSingleton(_ => output);
        }));

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void Dispose() => file?.Dispose();

    private void Write(LogLine line) => write(line.Level, line.Format(style) + Environment.NewLine);

    private sealed class Logger(LogOutput output, string source) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            output.Write(new LogLine(
                Now, logLevel, source, eventId.Id, formatter(state, exception), state as IEnumerable<KeyValuePair<string, object?>>, exception));
    }
}
