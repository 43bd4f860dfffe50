using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class DetachedViewTests
{
    private const int Keys = 200;

    // A node's teardown disposes the keyspace, which disposes its tables, and then the tables.
    [Fact]
    public void A_view_outlasts_a_store_that_is_disposed_twice()
    {
        using var fixture = Filled(withBlobs: false);
        using var view = fixture.Store.PinDetached();
        fixture.Store.Dispose();
        fixture.Store.Dispose();
        Assert.True(view.TryGet([1, 7], 2, out _, out var value));
        Assert.Equal(Value(7, 2), value.ToArray());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void Values_last_as_long_as_their_view_and_only_an_ordinary_view_stops_the_cache(bool isDetached, bool withBlobs)
    {
        using var fixture = Filled(withBlobs);
        using var view = isDetached ? fixture.Store.PinDetached() : fixture.Store.Pin();
        using var entries = view.OpenCursor();
        var keys = view.OpenKeys();
        List<(byte[] Expected, ReadOnlyMemory<byte> Found)> values = [];
        for (byte key = 0; key < Keys; key++)
        {
            for (byte version = 1; version <= 2; version++)
            {
                Assert.True(view.TryGet([1, key], version, out _, out var ofLookup));
                Assert.True(keys.Seek([1, key]));
                Assert.True(keys.TryGet(version, out _, out var ofKeys));
                Assert.True(entries.Seek([1, key], version));
                var expected = Value(key, version);
                values.AddRange([(expected, ofLookup), (expected, ofKeys), (expected, entries.Value)]);
            }
        }

        Assert.All(values, value => Assert.Equal(value.Expected, value.Found.ToArray()));
        Assert.InRange(fixture.Store.Cache.Misses.Value, Keys / 2, long.MaxValue);
        Assert.Equal(isDetached, fixture.Store.Cache.Refusals.Value == 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewable_view_keeps_its_state_and_its_cursor_and_does_not_stop_the_cache(bool withBlobs)
    {
        using var fixture = Filled(withBlobs);
        using var view = fixture.Store.Pin().Renewable();
        var keys = view.OpenKeys();
        fixture.Put([1, 100], [0]);
        fixture.Publish();
        for (byte key = 0; key < Keys; key++)
        {
            Assert.True(key % 2 == 0 ? keys.SeekForward([1, key]) : keys.Next());

            // These lookups evict the blocks on which the cursor stands.
            for (byte other = 0; other < Keys && key % 50 == 0; other++)
            {
                view.RenewIfDue();
                Assert.True(view.TryGet([1, other], 1, out _, out _));
            }

            Assert.True(keys.TryGet(ulong.MaxValue, out _, out var value));
            Assert.Equal(Value(key, 2), value.ToArray());
        }

        // A cache that is stopped evicts no more than its spare memory.
        Assert.InRange(fixture.Store.Cache.EvictedBytes, fixture.Store.Cache.CapacityBytes, long.MaxValue);
        view.OpenKeys();
        Assert.Throws<InvalidOperationException>(() => keys.Seek([]));
    }

    [Fact]
    public void It_refuses_to_hand_out_cached_blocks()
    {
        using var fixture = Filled(withBlobs: false);
        using var view = fixture.Store.PinDetached();
        Assert.Throws<InvalidOperationException>(() => view.FindCold([1, 1], 2, ValuePart.All));
        Assert.Throws<InvalidOperationException>(() => view.FindColdFrom([1, 1]));
        Assert.Throws<InvalidOperationException>(() => view.Tables);
        Assert.Throws<InvalidOperationException>(() => view.Runs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void While_reads_are_slow_its_lookups_do_not_cache_values(bool withBlobs)
    {
        using var fixture = Filled(withBlobs, isSlow: true);
        using var detached = fixture.Store.PinDetached();
        using var request = fixture.Store.Pin();
        for (byte key = 0; key < 10; key++)
        {
            Assert.True(detached.TryGet([1, key], 2, out _, out var value));
            Assert.Equal(Value(key, 2), value.ToArray());
            Assert.NotNull(request.FindCold([1, key], 2, ValuePart.All));
        }

        Assert.True(request.TryGet([1, 0], 2, out _, out _));
        Assert.Null(request.FindCold([1, 0], 2, ValuePart.All));
    }

    private static byte[] Value(byte key, byte version) => [version, .. Enumerable.Repeat(key, 150)];

    private static TableFixture Filled(bool withBlobs, bool isSlow = false)
    {
        var options = withBlobs ? TableFixture.WithBlobs : TableFixture.Small;
        if (isSlow)
            options = options with { Time = TimeProvider.System, SlowRead = TimeSpan.Zero };
        var fixture = new TableFixture(options: options with { MemtableBytes = 1 << 20, BlockBytes = 256, BlockCacheBytes = 128 * 1024 });
        fixture.Open();
        for (byte version = 1; version <= 2; version++)
        {
            for (byte key = 0; key < Keys; key++)
                fixture.Put([1, key], Value(key, version));
            fixture.Publish();
        }
        fixture.FlushAll();
        return fixture;
    }
}
