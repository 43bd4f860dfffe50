using Lutra.Node;

namespace Lutra.Hosting;

/// <summary>
/// Delays the shutdown of a node while it would cost the cluster its majority (<c>--keep-majority</c>). A StatefulSet stops the next pod of
/// a rollout even if another one is down, and only the pod itself can put that off.
/// </summary>
internal static class MajorityGuard
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // A node that does not answer is of no use to its peers.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns once the node may stop, or on cancellation. Does not throw.</summary>
    public static async Task WaitAsync(LutraNode node, Action<NodeEvent> log, CancellationToken ended)
    {
        try
        {
            // Nodes that are stopped together hear of each other before they decide.
            await MayStopAsync();
            await Task.Delay(Interval, ended);
            if (!await MayStopAsync())
            {
                var limit = node.Options.IsEmbedded ? "It stops anyway after the host's ShutdownTimeout." : "SIGINT stops it anyway.";
                log(new(
                    NodeEventLevel.Warning, $"Not stopping yet: without this node, the members that are running are no majority. {limit}"));
                do
                {
                    await Task.Delay(Interval, ended);
                }
                while (!await MayStopAsync());
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or TimeoutException or LutraException)
        {
            // The node is stopping already, or no longer takes part.
        }

        Task<bool> MayStopAsync() => node.Host.AskToStopAsync(ended).WaitAsync(AnswerTimeout, ended);
    }
}
