using System.Runtime.CompilerServices;
using System.Text;
using Lutra.Recipes.Keys;
using Lutra.Recipes.Views;

namespace Lutra;

/// <summary>Reads and watches many keys.</summary>
public static class RangeExtensions
{
    /// <summary>Enumerates all keys with a prefix in key order, at one revision, reading them page by page.</summary>
    /// <exception cref="LutraException">The store is unavailable, denies the read, or compacts that revision meanwhile.</exception>
    public static IAsyncEnumerable<KeyValue> ListAsync(this ILutraClient client, string prefix, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        client.ListAsync(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), options, cancellationToken);

    /// <inheritdoc cref="ListAsync(ILutraClient, string, ReadOptions, CancellationToken)"/>
    public static IAsyncEnumerable<KeyValue> ListAsync(
        this ILutraClient client, KeyRange range, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        new RangePager(client, options).KeysAsync(new RangeOperation(range), cancellationToken);

    /// <summary>Watches all keys with a prefix: see <see cref="ILutraClient.WatchAsync"/>.</summary>
    /// <inheritdoc cref="ILutraClient.WatchAsync" path="/exception"/>
    public static IAsyncEnumerable<WatchBatch> WatchAsync(this ILutraClient client, string prefix, CancellationToken cancellationToken = default) =>
        client.WatchAsync(new WatchOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix))), cancellationToken);

    /// <summary>
    /// Yields the current keys as one batch of puts, even if there are none, and then their changes. If changes were compacted before they
    /// could be delivered, one batch has their net effect, including deletions. A copy to which every batch is applied therefore equals the
    /// store at that batch's revision. Waits for as long as the store is unavailable, also before the first batch.
    /// </summary>
    /// <exception cref="LutraException">The store has stopped, or denies reading the keys.</exception>
    public static IAsyncEnumerable<WatchBatch> ListAndWatchAsync(this ILutraClient client, string prefix, CancellationToken cancellationToken = default) =>
        client.ListAndWatchAsync(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), cancellationToken);

    /// <inheritdoc cref="ListAndWatchAsync(ILutraClient, string, CancellationToken)"/>
    public static async IAsyncEnumerable<WatchBatch> ListAndWatchAsync(
        this ILutraClient client, KeyRange range, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var batch in new ListAndWatch(client, range).RunAsync(cancellationToken).ConfigureAwait(false))
            yield return batch;
    }

    /// <inheritdoc cref="ListAsync(ILutraClient, string, ReadOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    public static IAsyncEnumerable<KeyValue> ListAsync(this ILutraClient client, string prefix, CancellationToken cancellationToken) =>
        client.ListAsync(prefix, default(ReadOptions), cancellationToken);
}
