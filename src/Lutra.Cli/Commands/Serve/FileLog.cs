using System.Text;
using Lutra.Abstractions.Values;
using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Host;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Cli.Commands.Serve;

/// <summary>
/// Writes the log to a file, and keeps the current and the previous one. A line that cannot be written throws, so that the node's
/// <see cref="LogQueue"/> counts it as dropped. Therefore all lines must pass through that queue.
/// </summary>
internal sealed class FileLog : ILoggerProvider
{
    public const long BytesMax = 16 * 1024 * 1024;

    private readonly Action<ReadOnlySpan<byte>> append;
    private readonly IDisposable output;
    private readonly JsonLog? json;

    /// <param name="json">Null for plain lines.</param>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public FileLog(string path, JsonLog? json = null)
    {
        var file = new RotatingFile(path, BytesMax, 1, text => Write(LogLevel.Warning, "Lutra.Node", text, null)) { IsPrivate = false };
        (append, output, this.json) = (file.Append, file, json);
        file.Append([]);
    }

    /// <summary>Writes to a stream instead, and takes ownership of it.</summary>
    public FileLog(Stream stream, JsonLog? json) => (append, output, this.json) = (Stream.Synchronized(stream).Write, stream, json);

    /// <summary>Set if the output is a standard stream.</summary>
    public JournalStream? Journal { get; init; }

    public ILogger CreateLogger(string categoryName) => new Lines(this, categoryName);

    public void Dispose() => output.Dispose();

    private void Write(LogLevel level, string source, string message, Exception? failure)
    {
        var line = json?.Line(level, source, message, failure)
            ?? $"{JsonLog.Now()} {level}: {source}: {message}{(failure is null ? "" : $" {failure}")}";
        line = PrintableText.Of(line.ReplaceLineEndings(" ")) + Environment.NewLine;
        append(Encoding.UTF8.GetBytes(Journal?.WithPriority(level, line) ?? line));
    }

    private sealed class Lines(FileLog log, string source) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log.Write(logLevel, source, formatter(state, exception), exception);
    }
}
