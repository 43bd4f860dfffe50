using System.Runtime.CompilerServices;
using Lutra.Recipes.Stores;

namespace Lutra.Recipes.Keys;

/// <summary>
/// Reads a range in key order, in pages of about <see cref="PageBytes"/>. A request can limit only the number of keys, so each page
/// predicts their size for the next, and one that turns out too large is read again with fewer keys.
/// </summary>
/// <param name="read">Reads one page.</param>
internal sealed class RangePager(Func<RangeOperation, CancellationToken, ValueTask<RangeResult>> read)
{
    private const int GrowthMax = 32;
    private const int Shrinkage = 8;

    // A store in this process costs no round trip, and its callers do more work for each key than for each page.
    public RangePager(ILutraClient client, ReadOptions options = default)
        : this((page, cancellationToken) => client.RangeAsync(page, options with { CanShrink = page.Limit > 1 }, cancellationToken)) =>
        PageKeysMax = client is IRemoteClient ? PageKeysMax : 500;

    /// <summary>The size that pages aim at. The default is well below the 4 MiB that gRPC clients and proxies accept by default.</summary>
    public long PageBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>The default is high, because etcd counts the whole rest of the range for each page.</summary>
    public int PageKeysMax { get; init; } = 10_000;

    /// <summary>The default is low, because nothing is known of the values yet.</summary>
    public int FirstPageKeys { get; init; } = 16;

    /// <summary>Whether all pages have the revision of the first. Otherwise a compaction cannot interrupt the reading.</summary>
    public bool PinsRevision { get; init; } = true;

    /// <summary>The smallest key above <paramref name="key"/>. Nothing extends one of the greatest length.</summary>
    public static byte[] KeyAfter(ReadOnlyMemory<byte> key) =>
        key.Length == LutraLimits.KeySizeBytesMax && KeyRange.Prefix(key).End is { IsEmpty: false } end ? end.ToArray() : [.. key.Span, 0];

    /// <summary>Yields at least one page, each with the revision at which it was read.</summary>
    /// <param name="range">In ascending order of keys. Its limit applies to all pages together.</param>
    public async IAsyncEnumerable<RangeResult> PagesAsync(
        RangeOperation range, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var keysLeft = range.Limit > 0 ? range.Limit : long.MaxValue;
        long firstKeys = Math.Min(FirstPageKeys, PageKeysMax);
        var (pageKeys, growth) = (firstKeys, GrowthMax);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            pageKeys = Math.Min(pageKeys, keysLeft);
            RangeResult page;
            try
            {
                page = await read(range with { Limit = pageKeys }, cancellationToken).ConfigureAwait(false);
            }
            catch (LutraException refused) when (refused.Error == LutraError.TooLarge && pageKeys > 1)
            {
                // The large values are still ahead, so pages approach them slowly.
                (pageKeys, growth) = (Math.Max(1, pageKeys / Shrinkage), 2);
                continue;
            }
            catch (LutraException late) when (late.Error is LutraError.Unavailable or LutraError.Overloaded && pageKeys > firstKeys)
            {
                // The server, or a proxy, may have needed too long or too much memory to gather the page.
                (pageKeys, growth) = (firstKeys, 2);
                continue;
            }

            // A response has the store's newest revision, even if an earlier one was read.
            var revision = range.Revision.Value > 0 ? range.Revision : page.Revision;
            yield return page with { Revision = revision };
            keysLeft -= page.KeyValues.Length;
            if (!page.More || page.KeyValues.IsEmpty || keysLeft <= 0)
                yield break;

            var rest = range.Range with { From = KeyAfter(page.KeyValues[^1].Key) };
            range = range with { Range = rest, Revision = PinsRevision ? revision : range.Revision };
            pageKeys = Math.Clamp(KeysThatFit(page), 1, Math.Min(pageKeys * growth, PageKeysMax));
        }
    }

    /// <inheritdoc cref="PagesAsync" path="/param"/>
    public async IAsyncEnumerable<KeyValue> KeysAsync(RangeOperation range, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var page in PagesAsync(range, cancellationToken).ConfigureAwait(false))
        {
            foreach (var found in page.KeyValues)
                yield return found;
        }
    }

    private long KeysThatFit(RangeResult page) =>
        PageBytes * page.KeyValues.Length / Math.Max(1, page.KeyValues.Sum(found => (long)found.Key.Length + found.Value.Length));
}
