using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.Stores;

namespace Lutra.Recipes.Failures;

/// <summary>
/// Finds out that a store is frozen, as the source of a takeover is. Its watches stay open and look idle, while the changes go to its
/// successor. Only a read shows that.
/// </summary>
internal static class FreezeProbe
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // It needs no permission, and does not keep an idle node from returning its memory.
    private static readonly TransactionOperation Empty = new([], [], []);

    /// <summary>Runs until it is cancelled or the client is disposed.</summary>
    public static async Task RunAsync(ILutraClient client, FailureReporter reporter, CancellationToken cancellationToken)
    {
        using var untraced = StoreDiagnostics.Suppress();
        using var attempts = reporter.Track();
        while (true)
        {
            try
            {
                await Task.Delay(Interval, cancellationToken).ConfigureAwait(false);
                await client.TransactAsync(Empty, default, cancellationToken).ConfigureAwait(false);
                attempts.Succeeded();
            }
            catch (LutraException frozen) when (frozen.Error == LutraError.Corrupt)
            {
                attempts.Failed(frozen);
            }
            catch (LutraException failure)
                when (!failure.IsClientDisposed && client is not IEmbeddedStore { Ending.IsCancellationRequested: true })
            {
                // This breaks the watch too, which reports it.
            }
            catch (Exception ended) when (ended is LutraException or OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
        }
    }
}
