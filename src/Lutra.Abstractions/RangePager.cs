using System.Runtime.CompilerServices;

namespace Lutra.Abstractions;

/// <summary>
/// Reads a range in key order, page by page. The number of keys in a page adapts to their size, and is halved if the store refuses a
/// page as too large.
/// </summary>
/// <param name="read">Reads one page.</param>
internal sealed class RangePager(Func<RangeOperation, CancellationToken, ValueTask<RangeResult>> read)
{
    public RangePager(ILutraClient client, ReadOptions options = default)
        : this((page, cancellationToken) => client.RangeAsync(page, options, cancellationToken))
    {
    }

    /// <summary>The size that pages aim at. The default is well below the 4 MiB that gRPC clients and proxies accept by default.</summary>
    public long PageBytes { get; init; } = 2 * 1024 * 1024;

    public int PageKeysMax { get; init; } = 500;

    /// <summary>The number of keys in the first page; null: <see cref="PageKeysMax"/>.</summary>
    public int? FirstPageKeys { get; init; }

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
        long pageKeys = FirstPageKeys ?? PageKeysMax;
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
                pageKeys /= 2;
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
            pageKeys = NextPageKeys(pageKeys, page);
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

    private long NextPageKeys(long pageKeys, RangeResult page) =>
        page.KeyValues.Sum(found => (long)found.Key.Length + found.Value.Length) switch
        {
            var bytes when bytes > PageBytes => Math.Max(1, Math.Min(pageKeys / 2, pageKeys * PageBytes / bytes)),
            var bytes when bytes < PageBytes / 2 => Math.Min(PageKeysMax, pageKeys * 2),
            _ => pageKeys,
        };
}
