using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class BlockCacheTests
{
    private const int Capacity = 16_000;

    [Fact]
    public void An_evicted_block_stays_readable_until_the_reads_that_may_hold_it_have_ended()
    {
        var cache = new BlockCache(Capacity);
        var read = cache.Enter();
        var held = Read(cache, 0);
        var expected = held.Value(0).ToArray();
        for (var place = 1; place < 1000; place++)
            Read(cache, place);

        Assert.Null(cache.Find(1, 0));
        Assert.Equal(expected, held.Value(0).ToArray());
        Assert.Null(cache.TryRent(200));
        Assert.InRange(cache.UsedBytes, Capacity / 2, Capacity);

        cache.Exit(read);
        for (var place = 1000; place < 2000; place++)
            Read(cache, place);
        Assert.Throws<ObjectDisposedException>(() => held.Value(0).ToArray());
        Assert.InRange(cache.UsedBytes, Capacity / 2, Capacity);
    }

    [Fact]
    public void A_block_that_is_used_again_and_again_stays()
    {
        var cache = new BlockCache(Capacity);
        var used = Read(cache, 0);
        for (var place = 1; place < 1000; place++)
        {
            Read(cache, place);
            Assert.Same(used, cache.Find(1, 0));
            Assert.InRange(cache.UsedBytes, 0, Capacity);
        }
        Assert.Null(cache.Find(1, 1));
        Assert.NotNull(cache.Find(1, 999));
    }

    [Fact]
    public void A_block_too_large_for_the_cache_evicts_nothing()
    {
        var cache = new BlockCache(Capacity);
        Read(cache, 1);
        Assert.Null(cache.TryRent(Capacity / 4));
        Assert.NotNull(cache.Find(1, 1));
        Assert.Null(new BlockCache(0).TryRent(1));
    }

    [Fact]
    public void A_walk_over_large_values_evicts_nothing()
    {
        using var fixture = new TableFixture(options: new TableOptions(BlockCacheBytes: 128 * 1024));
        var store = fixture.Open();
        fixture.Put([0], [1]);
        for (byte key = 1; key < 100; key++)
            fixture.Put([key], [.. Enumerable.Repeat(key, 9000)]);
        fixture.Publish();
        fixture.FlushAll();

        var cached = SmallValue();
        for (byte key = 1; key < 100; key++)
        {
            using var view = store.Pin();
            var cursor = view.OpenKeys();
            Assert.True(cursor.Seek([key]));
            Assert.True(cursor.TryGet(ulong.MaxValue, out _, out var value));
            Assert.Equal(9000, value.Span.Count(key));
        }
        Assert.True(cached.Equals(SmallValue()), "The block was read again.");

        ReadOnlyMemory<byte> SmallValue()
        {
            using var view = store.Pin();
            Assert.True(view.TryGet([0], ulong.MaxValue, out _, out var value));
            return value;
        }
    }

    [Fact]
    public void Samples_add_nothing_and_the_blocks_of_a_merged_table_leave_with_its_last_reader()
    {
        using var fixture = new TableFixture(options: new TableOptions(BlockCacheBytes: 1 << 20));
        var store = fixture.Open();
        for (var table = 0; table < 2; table++)
        {
            for (byte key = 0; key < 100; key++)
                fixture.Put([key], [.. Enumerable.Repeat(key, 300)]);
            fixture.Publish();
            fixture.FlushAll();
        }
        Assert.Equal(0, store.Cache.UsedBytes);

        using (var view = store.Pin())
        {
            Assert.True(view.TryGet([7], ulong.MaxValue, out _, out var value));
            store.MergeAll();
            fixture.Settle();
            Assert.Equal(300, value.Span.Count((byte)7));
            Assert.NotEqual(0, store.Cache.UsedBytes);
        }
        fixture.Settle();
        Assert.Equal(0, store.Cache.UsedBytes);
    }

    [Fact]
    [CheckTier]
    public async Task Many_threads_read_what_belongs_to_each_place_while_blocks_are_evicted()
    {
        var cache = new BlockCache(Capacity);
        var readers = Enumerable.Range(0, 4).Select(seed => Task.Run(() => ReadMany(cache, new Random(seed))));
        await Task.WhenAll(readers);
        Assert.InRange(cache.UsedBytes, 0, Capacity);
    }

    private static void ReadMany(BlockCache cache, Random random)
    {
        var held = new (int Place, Block Block)[8];
        for (var views = 0; views < 20_000; views++)
        {
            var read = cache.Enter();
            for (var i = 0; i < held.Length; i++)
            {
                var place = random.Next(200);
                held[i] = (place, Read(cache, place));
            }
            foreach (var (place, block) in held)
            {
                Assert.Equal((ulong)place, block.Version(0));
                Assert.Equal(-1, block.Key(0).IndexOfAnyExcept((byte)place));
                Assert.Equal(-1, block.Value(0).Span.IndexOfAnyExcept((byte)place));
            }
            cache.Exit(read);
        }
    }

    /// <summary>Finds or adds a block, as a table does. Its bytes tell its position.</summary>
    private static Block Read(BlockCache cache, int place)
    {
        if (cache.Find(1, place) is { } cached)
            return cached;
        var builder = new BlockBuilder();
        builder.Add([(byte)place, (byte)place], (ulong)place, Enumerable.Repeat((byte)place, 100 + (place % 50)).ToArray());
        var bytes = builder.Finish(place);
        if (cache.TryRent(bytes.Length) is not { } buffer)
            return Block.Parse(bytes.ToArray(), "table", place);
        bytes.CopyTo(buffer.GetSpan());
        return cache.Add(1, place, Block.Parse(buffer, "table", place), buffer);
    }
}
