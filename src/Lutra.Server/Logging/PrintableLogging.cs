using Lutra.Abstractions.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lutra.Server.Logging;

/// <summary>Makes every message one line of <see cref="PrintableText"/>, because many quote what clients and peers have sent.</summary>
internal sealed class PrintableLogging(ILoggerFactory inner) : ILoggerFactory
{
    // The server's own host would log a failed start with its stack trace, although the server explains it and throws.
    public ILogger CreateLogger(string categoryName) => categoryName == "Microsoft.Extensions.Hosting.Internal.Host"
        ? NullLogger.Instance
        : new Logger(inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose() => inner.Dispose();

    internal sealed class Logger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            inner.Log(logLevel, eventId, state, exception, (fields, failure) => PrintableText.Of(formatter(fields, failure)));
    }
}
