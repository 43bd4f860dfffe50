using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class FlushTests
{
    [Fact]
    public void Flushed_entries_survive_a_restart_and_the_log_replays_the_rest()
    {
        var random = new Random(1);
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Batch(random);
        fixture.FlushAll();
        var flushed = fixture.Store.Applied;
        fixture.Batch(random);
        Assert.Equal([flushed], fixture.Flushed);
        fixture.AssertShown(random);

        var store = fixture.Restart(powerCut: random);
        Assert.Equal(flushed, store.Durable);
        Assert.Equal(flushed, store.Applied);
        fixture.AssertShown(random);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_memory_of_flushed_values_is_reused_only_after_their_last_reader(bool isApplier)
    {
        using var fixture = new TableFixture(options: new TableOptions());
        var store = fixture.Open();
        Fill(1);
        fixture.Publish();
        using var view = isApplier ? null : store.Pin();
        var value = Find(view);
        fixture.FlushAll();
        if (!isApplier)
            fixture.Publish();
        Fill(2);
        Assert.False(value.Span.ContainsAnyExcept((byte)1));

        view?.Dispose();
        fixture.Publish();
        Fill(3);

        // The applier's lookups return copies.
        Assert.False(value.Span.ContainsAnyExcept(isApplier ? (byte)1 : (byte)3));

        void Fill(byte content)
        {
            for (var put = 0; put < 15; put++)
                fixture.Put([1], [.. Enumerable.Repeat(content, 100_000)]);
        }

        ReadOnlyMemory<byte> Find(TableView? from)
        {
            ReadOnlyMemory<byte> found;
            Assert.True(from is null
                ? store.TryGet([1], ulong.MaxValue, out _, out found)
                : from.TryGet([1], ulong.MaxValue, out _, out found));
            return found;
        }
    }

    [Fact]
    public void A_full_memtable_is_flushed_automatically()
    {
        var random = new Random(2);
        using var fixture = new TableFixture();
        fixture.Open();
        for (var i = 0; i < 30; i++)
        {
            fixture.Batch(random);
            fixture.Settle();
        }
        Assert.True(fixture.Flushed.Count > 3);
        Assert.True(fixture.TablePaths.Count <= TableFixture.Small.TablesMax);
        fixture.AssertShown(random);
        Assert.Empty(fixture.Failures);
    }

    [Fact]
    public void S07_a_memtable_is_rotated_only_between_entries()
    {
        using var fixture = new TableFixture();
        var store = fixture.Open();
        fixture.Put([1], new byte[10]);
        fixture.Publish();
        for (byte i = 0; i < 200; i++)
            fixture.Put([2, i], new byte[100]);
        store.RequestFlush();
        fixture.Settle();
        // The memtable has half an entry, so nothing may be written.
        Assert.Empty(fixture.Flushed);
        fixture.Publish();
        fixture.Settle();
        Assert.Equal([TableFixture.At(2)], fixture.Flushed);
        fixture.Restart();
        fixture.AssertShown(new Random(1));
    }

    [Fact]
    public void An_applied_position_without_effects_becomes_durable_too()
    {
        using var fixture = new TableFixture();
        fixture.Open();
        fixture.Publish();
        fixture.FlushAll();
        Assert.Empty(fixture.TablePaths);
        Assert.Equal(TableFixture.At(1), fixture.Restart().Durable);
        fixture.Store.RequestFlush();
        var operations = fixture.Disk.Operations;
        fixture.Settle();
        Assert.Equal(operations, fixture.Disk.Operations);
        Assert.Equal([TableFixture.At(1), TableFixture.At(1)], fixture.Flushed);
    }

    [Fact]
    public void The_applier_pauses_while_memtables_wait_and_then_continues()
    {
        using var fixture = new TableFixture();
        var store = fixture.Open();
        var random = new Random(3);
        while (store.HasRoom)
            fixture.Batch(random);
        Assert.Equal(0, fixture.RoomAgainCount);
        fixture.Settle();
        Assert.True(store.HasRoom);
        Assert.Equal(1, fixture.RoomAgainCount);
        fixture.AssertShown(random);
    }

    [Fact]
    public void Large_keys_and_values_come_back_from_a_table()
    {
        using var fixture = new TableFixture(options: new TableOptions(MemtableBytes: 5_000_000));
        var random = new Random(4);
        fixture.Open();
        for (var i = 0; i < 9; i++)
        {
            var key = new byte[66_000];
            var value = new byte[i % 3 == 0 ? 1_700_000 : 10];
            random.NextBytes(key);
            random.NextBytes(value);
            fixture.Put(key, value);
            fixture.Put([(byte)i], []);
            fixture.Publish();
            fixture.Settle();
        }
        fixture.FlushAll();
        fixture.Restart();
        fixture.AssertShown(random);
    }
}
