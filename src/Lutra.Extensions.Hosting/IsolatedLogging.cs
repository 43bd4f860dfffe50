using Lutra.Abstractions.Text;
using Lutra.Abstractions.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting;

/// <summary>Protects background work from the application's log sink, whose exception would end that work or stop the host.</summary>
internal static class IsolatedLogging
{
    private static readonly Boundary Sink = new(static failure =>
        Console.Error.WriteLine($"The log sink has missed a line of Lutra: {PrintableText.Of(failure.Message)}"));

    /// <summary>Returns a logger that does not throw when the sink does. In a host with a node, it does not wait for it either.</summary>
    public static ILogger Isolate(this IServiceProvider services, ILogger sink) => new Logger(sink, services.GetService<NodeHooks>());

    private sealed class Logger(ILogger sink, NodeHooks? node) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => sink.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => sink.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (node?.EnqueueLog is { } enqueue)
                enqueue(Write, formatter(state, exception).Length);
            else
                Sink.Run(Write);

            void Write() => sink.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
