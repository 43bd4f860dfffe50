using System.Buffers.Binary;
using Lutra.Raft;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Memory;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class MemtableTests
{
    private static TableStore OpenEmpty() => new TableFixture(options: new TableOptions()).Open();

    private static LogPosition At(ulong index) => new(new LogIndex(index), new Term(1));

    [Fact]
    public void Views_show_what_a_sorted_map_held_when_they_were_pinned() =>
        Seeded.ForAll(Tier.Pick(15, full: 400), random =>
        {
            using var store = OpenEmpty();
            var model = new ModelState();
            var published = model.Copy();
            var views = new List<(TableView View, ModelState State)>();
            var version = 1ul;
            for (var step = 0; step < 150; step++)
            {
                switch (random.Next(12))
                {
                    case 0:
                        store.Publish(At(++version));
                        published = model.Copy();
                        break;
                    case 1:
                        views.Add((store.Pin(), published));
                        break;
                    case 2:
                        using (var everything = store.PinUnpublished())
                            model.AssertShownBy(everything, random);
                        break;
                    case 3:
                        version++;
                        break;
                    default:
                        var key = ModelKeys.Any(random);
                        var value = new byte[random.Next(20)];
                        random.NextBytes(value);
                        store.Put(key, version, value);
                        model.Put(key, version, value);
                        Assert.True(store.TryGet(key, ulong.MaxValue, out var found, out var read));
                        Assert.Equal(version, found);
                        Assert.Equal(value, read.ToArray());
                        break;
                }
            }
            foreach (var (view, state) in views)
            {
                state.AssertShownBy(view, random);
                view.Dispose();
            }
        });

    [Fact]
    public void Keys_that_are_put_near_the_last_put_or_lookup_are_found()
    {
        var random = new Random(Seeded.Seed());
        var memtable = new Memtable();
        var newest = new Dictionary<int, ulong>();
        var number = 0;
        for (var version = 1ul; version <= 20_000; version++)
        {
            number = random.Next(4) == 0 ? random.Next(5000) : number + random.Next(3);
            var key = KeyOf(number);
            if (random.Next(2) == 0)
            {
                memtable.TryGetAsWriter(key, version, out var before, out _);
                Assert.Equal(newest.GetValueOrDefault(number), before);
            }

            memtable.Put(key, version, []);
            newest[number] = version;
        }

        Assert.All(newest, each =>
        {
            memtable.TryGet(KeyOf(each.Key), ulong.MaxValue, memtable.Count, out var found, out _);
            Assert.Equal(each.Value, found);
        });

        static byte[] KeyOf(int number) => [(byte)(number / 2000), (byte)(number >> 8), (byte)number];
    }

    [Fact]
    public void A_full_memtable_is_searched_for_few_of_the_keys_that_it_lacks()
    {
        const int Keys = 100_000;
        var memtable = new CurrentTableVersion(new TableOptions(), [], default).Latest.TableVersion.Active;
        for (var number = 0; number < Keys; number++)
            memtable.Put(BitConverter.GetBytes(number), 1, []);

        var searched = Enumerable.Range(0, 2 * Keys).ToLookup(number => memtable.MayHave(BitConverter.GetBytes(number)));
        Assert.Equal(Enumerable.Range(0, Keys), searched[true].Take(Keys));
        Assert.InRange(searched[false].Count(), Keys * 0.98, Keys);
    }

    [Fact]
    public void Keys_of_every_length_are_ordered_by_their_bytes() => Seeded.ForAll(20_000, random =>
    {
        var left = random.GetItems<byte>([0, 0x7F, 0x80, 0xFF], random.Next(80));
        byte[] right = [.. left[..random.Next(left.Length + 1)], .. random.GetItems<byte>([0, 0x80], random.Next(3))];
        var expected = left.AsSpan().SequenceCompareTo(right) is not 0 and var byKey ? Math.Sign(byKey) : -1;

        Assert.Equal(expected, Math.Sign(EntryOrder.Compare(left, 2, right, 1)));
        Assert.Equal(-expected, Math.Sign(EntryOrder.Compare(right, 1, left, 2)));
    });

    [Fact]
    public void Key_cursors_skip_old_versions_and_puts_that_the_view_does_not_see()
    {
        var random = new Random(Seeded.Seed(6));
        var (store, model) = (OpenEmpty(), new ModelState());
        using var _ = store;
        var views = new List<(TableView View, ModelState State)>();
        for (var put = 0ul; put < 600; put++)
        {
            if (put % 150 == 149)
                views.Add((store.Pin(), model.Copy()));
            // Two keys are written all the time, from version 0 on, and others between and beside them.
            foreach (var key in (byte[][])[[5], [7], [(byte)random.Next(12)]])
            {
                store.Put(key, put / 2, BitConverter.GetBytes(put));
                model.Put(key, put / 2, BitConverter.GetBytes(put));
            }

            store.Publish(At(put + 1));
        }

        foreach (var (view, state) in views)
        {
            state.AssertShownBy(view, random);
            view.Dispose();
        }
    }

    [Fact]
    public void The_same_version_put_again_replaces_the_value_and_older_views_keep_theirs()
    {
        using var store = OpenEmpty();
        store.Put("lease"u8, 7, "first"u8);
        store.Publish(At(7));
        using var before = store.Pin();
        store.Put("lease"u8, 7, "second"u8);
        store.Put("lease"u8, 7, "third"u8);
        Assert.True(store.TryGet("lease"u8, 7, out _, out var newest));
        Assert.Equal("third"u8, newest.Span);
        Assert.True(before.TryGet("lease"u8, 7, out _, out var old));
        Assert.Equal("first"u8, old.Span);
        using var cursor = before.OpenCursor();
        Assert.True(cursor.Seek([], ulong.MaxValue));
        Assert.Equal("first"u8, cursor.Value.Span);
        Assert.False(cursor.Next());
    }

    [Fact]
    public void Keys_of_64_KiB_and_values_of_several_MiB_are_kept_whole()
    {
        using var store = OpenEmpty();
        var random = new Random(5);
        var model = new ModelState();
        for (var i = 0; i < 12; i++)
        {
            var key = new byte[70_000 + i];
            var value = new byte[i % 3 == 0 ? 3_000_000 : i];
            random.NextBytes(key);
            random.NextBytes(value);
            store.Put(key, (ulong)i, value);
            model.Put(key, (ulong)i, value);
        }
        store.Publish(At(1));
        using var view = store.Pin();
        model.AssertShownBy(view, random);
    }

    [Fact]
    public async Task Readers_without_a_lock_see_whole_batches_while_the_writer_goes_on()
    {
        // Every batch writes its number to all keys. A view with two numbers, or without all keys, shows half a batch.
        const int Keys = 40;
        const ulong Batches = 4_000;
        using var store = OpenEmpty();
        using var done = new CancellationTokenSource();
        var readers = Enumerable.Range(0, 3).Select(reader => Task.Run(() =>
        {
            var random = new Random(reader);
            var views = 0;
            for (var last = 0ul; !done.IsCancellationRequested || views == 0; views++)
            {
                using var view = store.Pin();
                var batch = view.Applied.Index.Value;
                Assert.True(batch >= last);
                last = batch;
                if (batch == 0)
                    continue;
                var key = BitConverter.GetBytes(random.Next(Keys));
                Assert.True(view.TryGet(key, ulong.MaxValue, out var version, out var value));
                Assert.Equal(batch, version);
                Assert.Equal(batch, BitConverter.ToUInt64(value.Span));
                using var cursor = view.OpenCursor();
                var seen = 0;
                for (var valid = cursor.Seek([], ulong.MaxValue); valid; valid = cursor.Seek(cursor.Key.ToArray(), 0))
                {
                    Assert.Equal(batch, cursor.Version);
                    seen++;
                }
                Assert.Equal(Keys, seen);
                seen = 0;
                var keys = view.OpenKeys();
                for (var valid = keys.Seek([]); valid; valid = keys.Next(), seen++)
                {
                    Assert.True(keys.TryGet(ulong.MaxValue, out version, out _));
                    Assert.Equal(batch, version);
                }
                Assert.Equal(Keys, seen);
                seen = 0;
                for (var valid = cursor.SeekBefore([0xFF, 0xFF, 0xFF, 0xFF], 0); valid && seen < 10; valid = cursor.Previous())
                    seen++;
                Assert.Equal((int)Math.Min(10, (ulong)Keys * batch), seen);
            }
        }, TestContext.Current.CancellationToken)).ToArray();
        var order = Enumerable.Range(0, Keys).ToArray();
        var shuffle = new Random(9);
        for (var batch = 1ul; batch <= Batches && !readers.Any(reader => reader.IsFaulted); batch++)
        {
            shuffle.Shuffle(order);
            foreach (var key in order)
                store.Put(BitConverter.GetBytes(key), batch, BitConverter.GetBytes(batch));
            store.Publish(At(batch));
        }
        await done.CancelAsync();
        await Task.WhenAll(readers);
    }

    [Fact]
    public async Task A_reader_finds_an_old_key_while_others_are_inserted_before_it()
    {
        const int Anchors = 64;
        var memtable = new Memtable();
        for (var anchor = 0; anchor < Anchors; anchor++)
            memtable.Put(Place(anchor, uint.MaxValue), 1, BitConverter.GetBytes(anchor));
        var written = false;
        var readers = Enumerable.Range(0, 3).Select(reader => Task.Run(() =>
        {
            for (var asked = reader; asked < Anchors || !Volatile.Read(ref written); asked++)
            {
                var anchor = asked % Anchors;
                Assert.True(memtable.TryGet(Place(anchor, uint.MaxValue), ulong.MaxValue, Anchors, out _, out var value));
                Assert.Equal(anchor, BitConverter.ToInt32(value.Span));
                var cursor = new MemtableCursor(memtable, Anchors);
                cursor.SeekBefore(Place(anchor, uint.MaxValue), ulong.MaxValue);
                Assert.Equal(anchor > 0, cursor.IsValid);
            }
        }, TestContext.Current.CancellationToken)).ToArray();
        var random = new Random(11);
        // Just before a fixed key, nearer each time, where a search for that key ends.
        for (var put = 0u; put < 20_000 && !readers.Any(reader => reader.IsFaulted); put++)
            memtable.Put(Place(random.Next(Anchors), put), 1, []);
        Volatile.Write(ref written, true);
        await Task.WhenAll(readers);
    }

    [Fact]
    public void The_newest_source_wins_where_two_hold_the_same_version()
    {
        var random = new Random(12);
        using var fixture = new TableFixture();
        var store = fixture.Open();
        for (var turn = 0; turn < 6; turn++)
        {
            store.Put("b"u8, 7, [(byte)turn]);
            store.Put([(byte)turn], 7, [1]);
            store.Publish(TableFixture.At(7 + (ulong)turn));
            Assert.True(store.TryGet("b"u8, 7, out _, out var newest));
            Assert.Equal([(byte)turn], newest.ToArray());
            for (var flushed = 0; flushed < 2; flushed++)
            {
                using var view = store.Pin();
                using var cursor = view.OpenCursor();
                Assert.True(cursor.Seek("b"u8, 7));
                Assert.Equal([(byte)turn], cursor.Value.ToArray());
                Assert.False(cursor.Next());
                Assert.True(cursor.SeekBefore("b"u8, 6));
                Assert.Equal([(byte)turn], cursor.Value.ToArray());
                Assert.True(cursor.Previous());
                Assert.Equal([(byte)turn], cursor.Key.ToArray());
                if (random.Next(2) == 0)
                    store.RequestFlush();
                fixture.Settle();
            }
        }
    }

    private static byte[] Place(int anchor, uint before)
    {
        var key = new byte[8];
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(key, anchor);
        System.Buffers.Binary.BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(4), before);
        return key;
    }

    [Fact]
    public async Task A_reader_follows_the_entries_while_the_memory_grows()
    {
        for (var round = 0; round < 20; round++)
        {
            var memtable = new Memtable();
            memtable.Put([0], 1, []);
            var ended = false;
            var reader = Task.Run(() =>
            {
                // Nothing is visible, so that each search reaches the newest entries.
                var keys = new MemtableKeySource(memtable, visible: 0);
                while (!Volatile.Read(ref ended))
                {
                    keys.Seek([]);
                    Assert.False(keys.IsValid);
                    // Under Wine 8 the garbage collector cannot interrupt managed code, and would wait for this loop forever.
                    if (OperatingSystem.IsWindows())
                        Thread.Yield();
                }
            });
            var key = new byte[4];
            for (var number = 0; number < 200 && !reader.IsCompleted; number++)
            {
                BinaryPrimitives.WriteInt32BigEndian(key, number);
                memtable.Put(key, 1, new byte[40_000]);
            }

            Volatile.Write(ref ended, true);
            await reader;
        }
    }
}
