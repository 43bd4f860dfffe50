using System.Collections.Immutable;
using Lutra.Recipes.Views;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>Publishes the invalidations of a cache through <see cref="CacheKeys.Feed"/>, and waits for their effect. Thread-safe.</summary>
internal sealed class CacheFeed
{
    // The mark of an eviction outlives the responses that it must keep out.
    public static readonly TimeSpan MarkLifetime = TimeSpan.FromMinutes(20);

    private readonly TaggedStore entries;
    private readonly CacheConnection connection;
    private readonly ILutraClient store;
    private readonly CacheKeys keys;
    private readonly FollowerSet followers;
    private readonly Lazy<Task> opening;
    private readonly Throttled reopening;

    public CacheFeed(TaggedStore entries)
    {
        (this.entries, connection, store, keys) = (entries, entries.Connection, entries.Connection.Store, entries.Keys);
        followers = FollowerSet.Of(store);
        (opening, reopening) = (new(OpenAsync), new(OpenAsync));
    }

    /// <summary>Completes after the first attempt to create the key.</summary>
    public Task Opened => opening.Value;

    /// <summary>Creates the key in the background, if it is missing.</summary>
    public void Reopen() => reopening.Request();

    /// <param name="removed">The key of an entry or a tag, or all entries.</param>
    /// <param name="name">What is announced.</param>
    /// <param name="mark">A key to write for <see cref="MarkLifetime"/>.</param>
    /// <inheritdoc cref="CacheConnection.InvalidateAsync"/>
    public Task<Revision?> InvalidateAsync(KeyRange removed, string name, KeyRange? mark = null)
    {
        ImmutableArray<Operation> removal = CacheKeys.Fits(removed) ? [new DeleteOperation(removed)] : [];
        return connection.InvalidateAsync(WriteAsync, entries.ChangeTimeout);

        async ValueTask<TransactionResult> WriteAsync(CancellationToken token)
        {
            var announcement = keys.Announce(name);
            if (!entries.Budget.TryOverdraw(CacheLedger.CostOf(mark?.From ?? announcement.Key, announcement.Value.Length)))
                return await With(new DeleteOperation(keys.Feed)).ConfigureAwait(false);
            try
            {
                var writing = mark is { From: var marked }
                    ? entries.Leases.WriteAsync(MarkLifetime, lease => With(announcement, new PutOperation(marked, default, lease)), token)
                    : With(announcement);
                return await writing.ConfigureAwait(false);
            }
            catch (LutraException refused) when (refused.Error is LutraError.NoSpace or LutraError.QuotaExceeded or LutraError.TooLarge)
            {
                return await With(new DeleteOperation(keys.Feed)).ConfigureAwait(false);
            }

            ValueTask<TransactionResult> With(params Operation[] also) => store.TransactAsync(new([], [.. removal, .. also], []), token);
        }
    }

    /// <summary>Brings the caches and views of this process up to the latest invalidation in the store, before a computation.</summary>
    /// <returns>False if one may be behind. The computed value must not be cached then.</returns>
    public async ValueTask<bool> CatchUpAsync()
    {
        if (followers.IsEmpty)
            return true;
        var latest = await entries.TryAsync(async token =>
        {
            var reads = connection.Caches.Select(cache => store.RangeAsync(new RangeOperation(cache.Feed, KeysOnly: true), token).AsTask());
            var feeds = await Task.WhenAll(reads).ConfigureAwait(false);
            return feeds.Max(read => read.KeyValues is [var feed] ? feed.ModRevision : read.Revision);
        }).ConfigureAwait(false);
        return latest != default && await CatchUpAsync(latest).ConfigureAwait(false);
    }

    /// <summary>The same for an invalidation whose revision is known.</summary>
    public ValueTask<bool> CatchUpAsync(Revision revision) =>
        followers.CatchUpAsync(revision, connection.IsAvailable ? entries.Timeout : TimeSpan.Zero);

    private async Task OpenAsync()
    {
        var create = new TransactionOperation([CacheKeys.IsUnchanged(keys.Feed, Revision.None)], [keys.Announce("")], []);
        await entries.TryAsync(token => store.TransactAsync(create, token)).ConfigureAwait(false);
        await CatchUpAsync().ConfigureAwait(false);
    }
}
