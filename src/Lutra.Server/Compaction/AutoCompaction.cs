using Lutra.Keyspace.Model;
using Lutra.Node;
using Lutra.Node.Api;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Compaction;

/// <summary>
/// Compacts a node that is already running. The period begins again with each start: prefer <see cref="LutraNodeOptions.HistoryRetention"/>,
/// which continues across restarts.
/// </summary>
internal sealed class AutoCompaction : IAsyncDisposable
{
    private readonly Compactor compactor;

    private AutoCompaction(LutraNode node, AutoCompactionOptions options, TimeProvider time, ILogger logger) => compactor = Compactor.Start(
        node.As(Caller.Inside), options.Period, options.Revisions, time,
        line => node.Lifecycle.LogQueue.Add(
            () => logger.Compaction(line.Level == NodeEventLevel.Warning ? LogLevel.Warning : LogLevel.Information, line.Message)));

    public static AutoCompaction Start(LutraNode node, AutoCompactionOptions options, TimeProvider time, ILogger logger) => new(node, options, time, logger);

    public async ValueTask DisposeAsync()
    {
        compactor.Dispose();
        await compactor.Stopped.ConfigureAwait(false);
    }
}
