using Lutra.Recipes.Stores;

namespace Lutra.Recipes.Views;

/// <summary>Lets a replica without a majority start from its own copy of the data.</summary>
internal static class LocalFallback
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Linearizable, unless the store is embedded and turns out to be cut off.</summary>
    public static async ValueTask<ReadOptions> BestReadOptionsAsync(
        this ILutraClient client, KeyRange range, CancellationToken cancellationToken)
    {
        if (client is not IEmbeddedStore embedded)
            return default;
        Task? probe = null;
        while (!embedded.IsCutOff)
        {
            probe ??= client.RangeAsync(RangeOperation.ProbeOf(range), cancellationToken).AsTask();
            await probe.WaitAsync(PollInterval, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (probe.IsCompleted)
            {
                await probe.ConfigureAwait(false);
                return default;
            }
        }

        return new ReadOptions(Consistency.Local);
    }
}
