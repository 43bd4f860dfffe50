using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Caching;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Memory;

namespace Lutra.Extensions.OutputCaching;

/// <summary>
/// Responses in the store, and in memory those that it does not take. An eviction leaves a mark, which outdates the latter, and keeps the
/// responses that were being generated from being stored. See docs/design/decisions/caches.md.
/// </summary>
internal sealed class LutraOutputCacheStore(TaggedStore entries, long memoryBytes, RequestStarts starts, TimeProvider time)
    : IOutputCacheStore, IDisposable
{
    private const int OverheadBytes = 500;

    // A response that was begun longer ago cannot be checked, because the mark of an eviction may have expired meanwhile.
    private static readonly TimeSpan AgeMax = CacheFeed.MarkLifetime / 2;

    private readonly ILutraClient store = entries.Connection.Store;
    private readonly CacheFeed feed = new(entries);
    private readonly CacheMetrics metrics = new(entries.Keys.Prefix, entries.Budget);
    private readonly MemoryCache local = new(new MemoryCacheOptions { SizeLimit = memoryBytes });

    public async ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await feed.Opened.ConfigureAwait(false);
        var name = NameOf(key);
        var found = await entries.ReadAsync(name).ConfigureAwait(false);
        if ((found.Entry ?? await RecallAsync(name).ConfigureAwait(false)) is { } entry)
        {
            metrics.Hit();
            return entry.Value.ToArray();
        }

        metrics.Miss();
        var reached = await CatchUpAsync(found.ReadAt).ConfigureAwait(false);
        starts.Current?.Lookup ??= (key, reached);
        return null;
    }

    public async ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(value);
        cancellationToken.ThrowIfCancellationRequested();
        await feed.Opened.ConfigureAwait(false);
        var (name, start) = (NameOf(key), starts.Current);
        var entry = new TaggedEntry(IsClaim: false, entries.DeadlineAfter(validFor), TaggedStore.TagsOf(tags), value);
        var checkableFor = AgeMax - (start is null ? TimeSpan.Zero : time.GetElapsedTime(start.Timestamp));
        var isCacheable = value.Length <= TaggedStore.ValueBytesMax && checkableFor > TimeSpan.Zero && validFor > TimeSpan.Zero;
        var conditions = start is null ? [] : NotEvictedAfter(start.Before(key), entry.Tags);
        local.Remove(name);
        if (isCacheable && await entries.WriteAsync(name, entry, validFor, conditions).ConfigureAwait(false) is { } written)
        {
            await CheckAsync(written).ConfigureAwait(false);
            return;
        }

        var removal = new DeleteOperation(entries.Keys.Entry(name));
        if (await entries.TryAsync(token => store.DeleteAsync(removal, token)).ConfigureAwait(false) is not { } removed || !isCacheable)
            return;
        var kept = new Kept(entry with { Value = value.ToArray() }, start?.Before(key) ?? removed.Revision);
        local.Set(name, kept, new MemoryCacheEntryOptions
        {
            AbsoluteExpirationRelativeToNow = validFor < checkableFor ? validFor : checkableFor,
            Size = OverheadBytes + value.Length + entry.Tags.Sum(tag => sizeof(char) * tag.Length),
        });
    }

    public ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(tag);
        return new(feed.InvalidateAsync(entries.Keys.Tag(tag), name: "", entries.Keys.Mark(tag)).WaitAsync(cancellationToken));
    }

    public void Dispose()
    {
        Blocking.Run(entries.Connection.DrainAsync);
        metrics.Dispose();
        local.Dispose();
    }

    // A key contains the request's URL and headers, so any visitor chooses its length, and it may hold secrets.
    private static string NameOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    private async ValueTask<TaggedEntry?> RecallAsync(string name)
    {
        if (local.Get<Kept>(name) is not { } kept || kept.Entry.DeadlineMillis <= entries.NowMillis)
            return null;
        foreach (var conditions in NotEvictedAfter(kept.BegunAt, kept.Entry.Tags).Chunk(LutraLimits.TransactionOperationsMax))
        {
            var result = await entries.TryAsync(token => store.TransactAsync(new([.. conditions], [], []), token)).ConfigureAwait(false);
            if (result is null || !await CheckAsync(result).ConfigureAwait(false))
                return null;
        }

        return kept.Entry;
    }

    /// <summary>Whether the conditions held. If not, removes the other causes than an eviction: no feed, or an old revision.</summary>
    private async ValueTask<bool> CheckAsync(TransactionResult result)
    {
        if (result.Succeeded)
            return true;
        feed.Reopen();
        await CatchUpAsync(result.Revision).ConfigureAwait(false);
        return false;
    }

    /// <returns>The revision, if this process now shows all invalidations up to it; otherwise none.</returns>
    private async ValueTask<Revision> CatchUpAsync(Revision revision)
    {
        if (revision == default || !await feed.CatchUpAsync().ConfigureAwait(false))
            return default;
        starts.Saw(revision);
        return revision;
    }

    private ImmutableArray<Compare> NotEvictedAfter(Revision revision, ImmutableArray<string> tags) => tags.IsEmpty ? [] :
    [
        .. CacheKeys.HasExisted(entries.Keys.Feed, since: revision),
        .. tags.Select(tag => new Compare(entries.Keys.Mark(tag), CompareTarget.ModRevision, CompareResult.Less, revision.Next.Value)),
    ];

    private sealed record Kept(TaggedEntry Entry, Revision BegunAt);
}
