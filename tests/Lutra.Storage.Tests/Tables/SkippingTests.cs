using System.Text;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

/// <summary>Cursors that skip deleted keys. An empty value is a deletion.</summary>
public sealed class SkippingTests
{
    [Theory]
    [CheckTier]
    [InlineData(1, 200, 0)]
    [InlineData(2, 1024, 0)]
    [InlineData(3, 2048, 0)]
    [InlineData(4, 200, 200)]
    [InlineData(5, 200, 1030)]
    public void Results_are_equal_with_and_without_skipping(int seed, int blockBytes, int prefixBytes)
    {
        var random = new Random(Seeded.Seed(seed));
        var rule = new DropBelowFloorRule();
        var options = TableFixture.Small with { BlockBytes = blockBytes, MemtableBytes = 3000 + (20 * prefixBytes) };
        using var fixture = new TableFixture((ulong)seed, options, rule);
        var store = fixture.Open();
        List<(TableView View, ulong Floor)> views = [];
        byte[][] saved = [];
        var skipped = 0;
        for (var version = 1ul; version <= (ulong)Tier.Pick(400, full: 10_000); version++)
        {
            if (random.Next(150) == 0)
                store.Clear();
            for (var puts = random.Next(8); puts > 0; puts--)
                store.Put(AnyKey(), version, random.Next(6) == 0 ? [1] : []);
            using (var unpublished = store.PinUnpublished())
                Compare(unpublished, rule.Floor, version);
            foreach (var (view, floor) in views)
                Compare(view, floor, version);

            store.Publish(TableFixture.At(version));
            if (random.Next(100) == 0)
                rule.Floor = version;
            fixture.Settle();

            // An installation changes keys without a put, while the views of the state before it are still read.
            if (random.Next(30) == 0)
                saved = CopyTables(fixture);
            else if (saved.Length > 0 && random.Next(30) == 0)
                Install(fixture, saved, ++version);
            views.Add((store.Pin(), rule.Floor));
            if (views.Count > 4)
            {
                var dropped = random.Next(views.Count);
                views[dropped].View.Dispose();
                views.RemoveAt(dropped);
            }
        }

        views.ForEach(held => held.View.Dispose());
        Assert.True(skipped > 1000, $"Only {skipped} keys were skipped.");

        // Some keys are the immediate successors of others.
        byte[] AnyKey() => [.. new byte[prefixBytes], (byte)random.Next(60), .. new byte[random.Next(3)]];

        void Compare(TableView view, ulong floor, ulong newest)
        {
            var (from, at) = (AnyKey(), random.Next(2) == 0 ? ulong.MaxValue : (ulong)random.NextInt64((long)floor, (long)newest + 1));
            var (expected, found) = (Walk(view, from, at, skips: false), Walk(view, from, at));
            Assert.Equal(expected.Keys, found.Keys);
            skipped += expected.Visited - found.Visited;
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2000)]
    public void An_old_view_does_not_hide_a_key_that_was_put_since(int laterPuts)
    {
        using var fixture = WithDeletedKeys();
        using var old = fixture.Store.Pin();
        Write(fixture, ["k500"], [1]);
        Write(fixture, Enumerable.Repeat("z", laterPuts), []);
        Assert.Empty(Walk(old, [], ulong.MaxValue).Keys);
        Assert.Equal(["k500"], Walk(fixture).Keys);
    }

    [Fact]
    public void Many_small_gaps_are_evicted_before_a_large_one()
    {
        using var fixture = WithDeletedKeys();
        Walk(fixture);
        Write(fixture, Enumerable.Range(0, 5000).Select(number => $"a{number:d4}"), []);
        Write(fixture, Enumerable.Range(0, 500).Select(number => $"a{number:d3}9"), [1]);
        Assert.InRange(Walk(fixture).Visited, 5000, 5010);
        Assert.InRange(Walk(fixture).Visited, 4000, 5010);
    }

    [Fact]
    public void Damage_makes_readers_visit_all_keys_again()
    {
        using var fixture = WithDeletedKeys();
        Assert.Equal((1000, 1), (Walk(fixture).Visited, Walk(fixture).Visited));
        fixture.Store.NoteDamage(new DamagedFileException(fixture.TablePaths[0], 100, "found by the scrubber"));
        Assert.Equal(1000, Walk(fixture).Visited);
    }

    private static byte[][] CopyTables(TableFixture fixture)
    {
        using var set = fixture.Store.PinTables();
        return [.. set.Files.Select(file => fixture.Disk.ReadAll(file.Path))];
    }

    private static void Install(TableFixture fixture, byte[][] tables, ulong index)
    {
        string[] paths = [.. tables.Select((_, number) => $"incoming/{number}")];
        foreach (var (path, bytes) in paths.Zip(tables))
            fixture.Disk.Plant(path, bytes);
        fixture.Store.Install(paths, TableFixture.At(index), static () => { });
        fixture.Settle();
        Assert.Equal(TableFixture.At(index), fixture.Store.Applied);
    }

    private static TableFixture WithDeletedKeys()
    {
        var fixture = new TableFixture(rule: new DropBelowFloorRule());
        fixture.Open();
        Write(fixture, Enumerable.Range(0, 1000).Select(number => $"k{number:d3}"), []);
        return fixture;
    }

    private static void Write(TableFixture fixture, IEnumerable<string> keys, byte[] value)
    {
        foreach (var key in keys)
            fixture.Put(Encoding.Latin1.GetBytes(key), value);
        fixture.Publish();
        fixture.Settle();
    }

    private static (List<string> Keys, int Visited) Walk(TableFixture fixture)
    {
        using var view = fixture.Store.Pin();
        return Walk(view, [], ulong.MaxValue);
    }

    private static (List<string> Keys, int Visited) Walk(TableView view, byte[] from, ulong at, bool skips = true)
    {
        var (cursor, keys, visited) = (view.OpenKeys(), new List<string>(), 0);
        for (var isValid = cursor.Seek(from); isValid; visited++)
        {
            var isLive = cursor.TryGet(at, out _, out var value) && !value.IsEmpty;
            if (isLive)
                keys.Add(Encoding.Latin1.GetString(cursor.Key));
            isValid = skips && !isLive ? cursor.SkipDeleted(at) : cursor.Next();
        }

        return (keys, visited);
    }
}
