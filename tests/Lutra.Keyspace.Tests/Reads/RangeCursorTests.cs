using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Tests;

public sealed class RangeCursorTests
{
    [Fact]
    public void A_read_that_pauses_anywhere_gives_the_same_result_while_the_store_changes()
    {
        var random = new Random(Seeded.Seed());
        using var fixture = new KeyspaceFixture(KeyspaceFixture.MergesAlways);
        var search = new Search(Tier.Pick(150, 3000));
        for (var round = 0; search.ContinuesAfter(round); round++)
        {
            for (var change = 0; change < 10; change++)
                Change();
            var range = new RangeOperation(
                Text.Range("k1", "k9"), Limit: random.Next(2) * random.Next(40), Sort: (SortTarget)(random.Next(2) * random.Next(5)), Descending: random.Next(4) == 0,
                KeysOnly: random.Next(4) == 0, CountOnly: random.Next(10) == 0, MinModRevision: new Revision(random.Next(2) * Math.Max(0, fixture.Store.Revision.Value - 30)));
            var expected = fixture.Range(range);
            using var hold = fixture.Store.Hold();
            var keys = Open(fixture, range);
            for (var pass = 0; pass < 2; pass++, keys.Cursor.Rewind())
            {
                var sink = new RefusingSink(random);
                while (!keys.Cursor.IsDone)
                {
                    using var view = hold.Pin();
                    long budget = random.Next(30);
                    keys.Cursor.Read(view, sink, ref budget, memoryBytesMax: 1000);
                }

                var found = (RangeResult)keys.With(sink.Keys.Take());
                Assert.Equal((Text.Of(expected.KeyValues), expected.Count, expected.More), (Text.Of(found.KeyValues), found.Count, found.More));
                Assert.InRange(keys.Cursor.PeakBytes, 0, 1000);
                Change();
                fixture.Compact(fixture.Store.Revision.Value);
                fixture.Flush();
            }
        }

        OperationResult Change() => random.Next(3) == 0 ? fixture.Delete($"k{random.Next(60):d2}") : fixture.Put($"k{random.Next(60):d2}", $"{random.Next(9)}");
    }

    [Fact]
    public void A_descending_range_is_the_ascending_one_reversed_at_every_revision()
    {
        var random = new Random(Seeded.Seed(3));
        using var fixture = new KeyspaceFixture(KeyspaceFixture.Small);
        var search = new Search(Tier.Pick(300, 3000));
        for (var round = 0; search.ContinuesAfter(round); round++)
        {
            for (var change = 0; change < 5; change++)
                _ = random.Next(3) == 0 ? (OperationResult)fixture.Delete(AnyKey()) : fixture.Put(AnyKey(), $"{round}");
            var revision = Math.Max(1, fixture.Store.Revision.Value - (random.Next(2) * random.Next(100)));
            var all = new RangeOperation(
                random.Next(4) == 0 ? KeyRange.All : Text.Range(AnyKey(), random.Next(3) == 0 ? "" : AnyKey()),
                Revision: new Revision(revision), MinModRevision: new Revision(random.Next(3) == 0 ? Math.Max(0, revision - 200) : 0));
            var left = fixture.Range(all).KeyValues.Reverse().ToArray();
            var request = all with { Descending = true, Limit = random.Next(2) * random.Next(30) };
            for (var hasMore = true; hasMore;)
            {
                var page = fixture.Range(request);
                var taken = request.Limit == 0 ? left.Length : Math.Min((int)request.Limit, left.Length);
                Assert.Equal(Text.Of([.. left[..taken]]), Text.Of(page.KeyValues));
                Assert.Equal(fixture.Range(all with { Range = request.Range }).Count, page.Count);
                Assert.Equal(taken < left.Length, page.More);
                hasMore = page.More;
                if (hasMore)
                    request = request with { Range = request.Range with { End = page.KeyValues[^1].Key } };
                left = left[taken..];
            }
        }

        string AnyKey() => $"k{random.Next(200):d3}";
    }

    [Theory]
    [InlineData("k", false)]
    [InlineData("k", true)]
    [InlineData("", false)]
    public void Paging_backwards_through_ten_times_the_keys_takes_about_ten_times_the_work(string from, bool isStoreChanging)
    {
        Assert.InRange(WorkOfPaging(2000), 1, 12 * WorkOfPaging(200));

        long WorkOfPaging(int keys)
        {
            using var fixture = new KeyspaceFixture();
            for (var number = 0; number < keys; number++)
                fixture.Put($"k{number:d4}");
            var request = new RangeOperation(Text.Range(from, ""), Limit: 10, Revision: fixture.Store.Revision, Descending: true);
            for (var budget = long.MaxValue; ;)
            {
                var read = Open(fixture, request);
                var found = new KeyCollector(long.MaxValue);
                using var view = fixture.Tables.Pin();
                while (!read.Cursor.IsDone)
                    read.Cursor.Read(view, found, ref budget, long.MaxValue);
                if (read.With(found.Take()) is not RangeResult { More: true } page)
                    return long.MaxValue - budget;
                request = request with { Range = request.Range with { End = page.KeyValues[^1].Key } };
                if (isStoreChanging)
                    fixture.Put("other");
            }
        }
    }

    [Fact]
    public void A_slice_ends_within_deleted_keys()
    {
        using var fixture = new KeyspaceFixture();
        for (var number = 0; number < 100; number++)
            fixture.Put($"k{number}");
        fixture.Result<DeleteResult>(new DeleteOperation(KeyRange.All));
        using var view = fixture.Tables.Pin();
        var (cursor, budget) = (Open(fixture, new RangeOperation(KeyRange.All)).Cursor, 50L);
        cursor.Read(view, new KeyCollector(long.MaxValue), ref budget, long.MaxValue);
        Assert.False(cursor.IsDone);
    }

    [Fact]
    public void Counts_that_abandoned_reads_build_in_slices_are_correct()
    {
        var random = new Random(Seeded.Seed(2));
        using var fixture = new KeyspaceFixture(KeyspaceFixture.MergesAlways);
        for (var number = 0; number < 300; number++)
            fixture.Put($"k{number:d3}");
        var count = new RangeOperation(Text.Range("k0", "k3"), CountOnly: true);
        var (abandoned, cursor) = (0, Open(fixture, count).Cursor);
        for (; !ReadsInTwoSlices(cursor); cursor = Open(fixture, count).Cursor)
        {
            Assert.InRange(++abandoned, 1, 100);
            fixture.Delete($"k{random.Next(300):d3}");
            fixture.Put($"k{random.Next(300):d3}x");
            if (abandoned != 2)
                continue;
            fixture.Compact(fixture.Store.Revision.Value);
            fixture.Merge();
        }

        Assert.InRange(abandoned, 5, 100);
        Assert.Equal(fixture.Range(count with { CountOnly = false }).KeyValues.Length, ((RangeCursor)cursor).Count);

        bool ReadsInTwoSlices(ResultCursor read)
        {
            using var view = fixture.Tables.Pin();
            for (long slice = 0, budget = 60; slice < 2 && !read.IsDone; slice++, budget = 60)
                read.Read(view, DiscardingSink.Instance, ref budget, long.MaxValue);
            return read.IsDone;
        }
    }

    [Fact]
    public void A_hold_keeps_compacted_versions_until_it_expires()
    {
        using var fixture = new KeyspaceFixture(KeyspaceFixture.MergesAlways);
        var old = (ulong)fixture.Put("k", "old").Revision.Value;
        using var hold = fixture.Store.Hold();
        fixture.Compact(fixture.Put("k", "new").Revision.Value);
        fixture.Merge();
        Assert.Contains(fixture.TableEntries(), IsOld);
        fixture.TimeMillis += HeldHistory.HoldMillisMax + 1;
        fixture.Put("other");
        fixture.Merge();
        Assert.DoesNotContain(fixture.TableEntries(), IsOld);
        Assert.Equal(LutraError.Unavailable, Assert.Throws<LutraException>(hold.Pin).Error);

        bool IsOld((byte[] Key, ulong Version) entry) => entry.Key is [TableKeys.User, (byte)'k'] && entry.Version == old;
    }

    [Fact]
    public void A_read_fails_if_an_installed_state_lacks_its_revision()
    {
        using var leader = new KeyspaceFixture();
        using var follower = new KeyspaceFixture();
        using var hold = follower.Store.Hold();
        leader.Compact(leader.Put("k").Revision.Value);
        leader.Flush();
        follower.Install(leader);
        Assert.Equal(LutraError.Unavailable, Assert.Throws<LutraException>(hold.Pin).Error);
    }

    [Fact]
    public void A_hold_from_the_middle_of_an_installation_promises_no_compacted_changes()
    {
        using var leader = new KeyspaceFixture();
        using var follower = new KeyspaceFixture();
        var first = leader.Put("k").Revision;
        leader.Compact(leader.Put("k").Revision.Value);
        leader.Flush();
        follower.Install(leader, beforeReload: () =>
        {
            using var hold = follower.Store.Hold();
            using var view = follower.Store.Pin();
            Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => view.CheckWatchable(first.Value, view.FloorWith(hold))).Error);
        });
    }

    private static DeferredKeys Open(KeyspaceFixture fixture, RangeOperation range)
    {
        using var view = fixture.Store.Pin();
        return view.Reads.Open(range);
    }

    private sealed class RefusingSink(Random random) : IKeySink
    {
        public KeyCollector Keys { get; } = new(long.MaxValue);

        public bool TryAdd(in FoundKey found) => random.Next(4) > 0 && Keys.TryAdd(found);

        public void Discard() => Keys.Discard();
    }
}
