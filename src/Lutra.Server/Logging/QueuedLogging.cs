using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Host;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Logging;

/// <summary>
/// Logs through a <see cref="LogQueue"/>, so that no request or connection waits for the sink. It shares the node's queue, which
/// keeps their lines in order.
/// </summary>
internal sealed class QueuedLogging : ILoggerFactory
{
    private readonly ILoggerFactory inner;

    public QueuedLogging(ILoggerFactory inner, LutraNode node)
    {
        this.inner = inner;
        Queue = node.Lifecycle.LogQueue;
        Queue.Warn ??= inner.CreateLogger("Lutra.Server").LinesDropped;
    }

    public LogQueue Queue { get; }

    public ILogger CreateLogger(string categoryName) =>
        new Logger(inner.CreateLogger(categoryName), Queue, isAudit: categoryName == AuditLog.Category);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose() => inner.Dispose();

    private sealed class Logger(ILogger inner, LogQueue queue, bool isAudit) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;

            // The state is copied, because the web server's may read from a request that has ended by then.
            var text = formatter(state, exception);
            var copy = new State(text, state as IEnumerable<KeyValuePair<string, object?>> ?? []);
            queue.Add(() => inner.Log(logLevel, eventId, copy, exception, static (kept, _) => kept.ToString()), text.Length, isAudit);
        }
    }

    private sealed class State(string text, IEnumerable<KeyValuePair<string, object?>> fields) : List<KeyValuePair<string, object?>>(fields)
    {
        public override string ToString() => text;
    }
}
