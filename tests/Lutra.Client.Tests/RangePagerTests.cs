using Lutra.Recipes.Keys;

namespace Lutra.Client.Tests;

public sealed class RangePagerTests
{
    private const int ResponseBytesMax = 4 * 1024 * 1024;

    private readonly List<RangeOperation> asked = [];
    private int failures;

    [Theory]
    [InlineData(0, 250)]
    [InlineData(-1, 250)]
    [InlineData(1, 1)]
    [InlineData(100, 100)]
    [InlineData(130, 130)]
    [InlineData(251, 250)]
    public async Task The_limit_applies_to_all_pages_together(long limit, int expected)
    {
        var found = await ReadAsync(new RangePager(Store(_ => 1)) { FirstPageKeys = 100, PageKeysMax = 100 }, new(KeyRange.All, limit));
        Assert.Equal(Enumerable.Range(0, expected), found);
        Assert.Equal((expected + 99) / 100, asked.Count);
    }

    [Theory]
    [InlineData(0, true, new long[] { 0, 11, 11 })]
    [InlineData(7, true, new long[] { 7, 7, 7 })]
    [InlineData(0, false, new long[] { 0, 0, 0 })]
    public async Task Later_pages_have_the_revision_of_the_first(long revision, bool pins, long[] expected)
    {
        var pager = new RangePager(Store(_ => 1)) { FirstPageKeys = 100, PageKeysMax = 100, PinsRevision = pins };
        await ReadAsync(pager, new(KeyRange.All, Revision: new Revision(revision)));
        Assert.Equal(expected, asked.Select(page => page.Revision.Value));
    }

    [Fact]
    public async Task Pages_shrink_for_large_values_and_grow_again_after_them()
    {
        var found = await ReadAsync(new RangePager(Store(key => key < 10 ? 1 << 20 : 1)) { PageKeysMax = 64 }, new(KeyRange.All));
        Assert.Equal(Enumerable.Range(0, 250), found);
        Assert.Equal([16, 2, 1, 1], asked.Take(4).Select(page => page.Limit));
        Assert.Equal(64, asked[^1].Limit);
    }

    [Fact]
    public async Task Small_keys_take_few_pages()
    {
        await ReadAsync(new RangePager(Store(_ => 1)), new(KeyRange.All));
        Assert.Equal([16, 512], asked.Select(page => page.Limit));
    }

    [Theory]
    [InlineData(LutraError.TooLarge)]
    [InlineData(LutraError.Unavailable)]
    [InlineData(LutraError.Overloaded)]
    public async Task Large_values_after_small_ones_cost_few_failed_pages(LutraError error)
    {
        var store = Store(key => key < 200 ? 1 : 100_000, error);
        Assert.Equal(Enumerable.Range(0, 250), await ReadAsync(new RangePager(store), new(KeyRange.All)));
        Assert.InRange(failures, 1, 3);
    }

    [Fact]
    public async Task A_store_that_is_unavailable_from_the_start_is_asked_once()
    {
        var pager = new RangePager(Store(_ => ResponseBytesMax, LutraError.Unavailable));
        await Assert.ThrowsAsync<LutraException>(() => ReadAsync(pager, new(KeyRange.All)));
        Assert.Single(asked);
    }

    [Fact]
    public async Task A_single_key_that_is_too_large_ends_the_reading()
    {
        var pager = new RangePager(Store(_ => ResponseBytesMax + 1)) { PageKeysMax = 2 };
        Assert.Equal(LutraError.TooLarge, (await Assert.ThrowsAsync<LutraException>(() => ReadAsync(pager, new(KeyRange.All)))).Error);
    }

    private static async Task<List<int>> ReadAsync(RangePager pager, RangeOperation range)
    {
        List<int> keys = [];
        await foreach (var found in pager.KeysAsync(range, CancellationToken.None))
            keys.Add(found.Key.Span[0]);
        return keys;
    }

    /// <summary>The keys 0 to 249, of one byte each, in a store whose revision rises with every read.</summary>
    private Func<RangeOperation, CancellationToken, ValueTask<RangeResult>> Store(
        Func<int, int> valueBytesOf, LutraError ofLargePages = LutraError.TooLarge) => (page, _) =>
    {
        asked.Add(page);
        int[] rest = [.. Enumerable.Range(0, 250).Where(key => page.Range.Contains([(byte)key]))];
        int[] keys = [.. rest.Take((int)page.Limit)];
        if (keys.Sum(valueBytesOf) > ResponseBytesMax)
        {
            failures++;
            throw new LutraException(ofLargePages, "The response is too large.");
        }

        var found = keys.Select(key => new KeyValue(new[] { (byte)key }, new byte[valueBytesOf(key)], default, default, 1, 0));
        return new(new RangeResult(new Revision(10 + asked.Count), [.. found], rest.Length, rest.Length > keys.Length));
    };
}
