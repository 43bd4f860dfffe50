using Lutra.Node;

namespace Lutra.Hosting.Etcd;

/// <summary>Runs beside a node with etcd's options, and gives the signs by which tools for etcd tell the state of a member.</summary>
internal static class EtcdLifecycle
{
    // Test harnesses and the start scripts of containers wait for these words.
    private const string ReadyLine = "ready to serve client requests";
    private const string ConnectedLine = "established TCP streaming connection with remote peer";
    private const string RemovedLine = "the member has been permanently removed from the cluster";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    /// <summary>Ends when the node stops, or on cancellation. Does not throw.</summary>
    public static async Task RunAsync(LutraNode node, Action<NodeEvent> log, CancellationToken cancellationToken)
    {
        try
        {
            await StartAsync(node, log, cancellationToken);
        }
        catch (Exception ended) when (ended is OperationCanceledException or LutraException)
        {
            // The node is stopping, and logs the reason itself.
        }

        await node.Stopped.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (node.Stopped.IsCompleted && node.Lifecycle.Running is { WasRemoved: true })
            log(new(NodeEventLevel.Warning, RemovedLine));
    }

    private static async Task StartAsync(LutraNode node, Action<NodeEvent> log, CancellationToken cancellationToken)
    {
        await node.WaitUntilReadyAsync(cancellationToken);
        MarkDirectory(node.Options.Directory, log);
        var urls = new PeerUrlCheck(node, log);
        var isChecked = await urls.TryRunAsync(cancellationToken);
        if (await node.Host.Ask(static (loop, _) => loop.Peers.Hellos.Any(), cancellationToken))
            log(new(NodeEventLevel.Information, ConnectedLine));
        log(new(NodeEventLevel.Information, ReadyLine));
        for (; !isChecked; isChecked = await urls.TryRunAsync(cancellationToken))
            await Task.Delay(RetryInterval, cancellationToken);
    }

    private static void MarkDirectory(string directory, Action<NodeEvent> log)
    {
        try
        {
            MemberMarkers.Create(directory);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            log(new(NodeEventLevel.Warning, $"Tools for etcd may take this member for a new one: {fault.Message}"));
        }
    }
}
