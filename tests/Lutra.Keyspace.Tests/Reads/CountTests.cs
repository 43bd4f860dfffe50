using FsCheck;
using FsCheck.Fluent;
using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Files;
using static Lutra.Keyspace.Tests.Text;

namespace Lutra.Keyspace.Tests;

/// <summary>Key counts must equal the number of keys.</summary>
public sealed class CountTests
{
    [Fact]
    public void Counts_stay_correct_after_every_change()
    {
        var changes = Gen.Zip(Gen.Choose(0, 60), Gen.Choose(0, 3)).ListOf(150);
        Prop.ForAll(changes.ToArbitrary(), drawn =>
        {
            using var fixture = new KeyspaceFixture(KeyspaceFixture.Small);
            var model = new SortedSet<string>(StringComparer.Ordinal);
            var at = 0;
            foreach (var (number, kind) in drawn)
            {
                var key = $"k{number:d2}";
                if (kind == 0 ? model.Remove(key) : model.Add(key))
                    _ = kind == 0 ? (OperationResult)fixture.Delete(key) : fixture.Put(key);
                var (from, end) = ($"k{at * 7 % 60:d2}", at % 3 == 0 ? "" : $"k{at * 13 % 60:d2}");
                at++;
                var wanted = model.Count(one => string.CompareOrdinal(one, from) >= 0 && (end.Length == 0 || string.CompareOrdinal(one, end) < 0));
                Check(fixture, Range(from, end), wanted);
                Check(fixture, KeyRange.All, model.Count);
            }
        }).Check(Seeded.Cases(Tier.Pick(25, check: 100, full: 100)));
    }

    [Fact]
    public void Large_values_are_not_read_to_count_their_keys()
    {
        using var fixture = new KeyspaceFixture();
        var longKey = new string('b', 10_000);
        fixture.Put("a");
        fixture.Put(longKey);
        fixture.Put("c", new string('x', 5000));
        fixture.Put("d", new string('y', 5000));
        fixture.Delete(longKey);
        fixture.Flush();
        fixture.ReopenTables();
        var table = Assert.Single(fixture.Disk.Paths, path => path.EndsWith(".table", StringComparison.Ordinal));
        fixture.Disk.Corrupt(table, fixture.Disk.ReadAll(table).AsSpan().IndexOf("yyy"u8), 1);

        using var view = fixture.Store.Pin();
        Assert.Equal(3, view.Range(new RangeOperation(KeyRange.All, CountOnly: true)).Count);
        Assert.Equal(2, view.Range(new RangeOperation(Range("b", ""), Limit: 1)).Count);
        Assert.Throws<DamagedFileException>(() => view.Range(new RangeOperation(KeyRange.All)));
    }

    [Fact]
    [CheckTier]
    public async Task Readers_on_other_threads_count_what_their_view_holds()
    {
        using var fixture = new KeyspaceFixture();
        var ended = false;
        var readers = Enumerable.Range(0, 3).Select(_ => Task.Run(() =>
        {
            while (!Volatile.Read(ref ended))
            {
                using var view = fixture.Store.Pin();
                Assert.Equal(view.Range(new RangeOperation(KeyRange.All)).KeyValues.Length, view.Range(new RangeOperation(KeyRange.All, Limit: 1)).Count);
            }
        })).ToArray();
        var random = new Random(Seeded.Seed());
        for (var change = 0; change < 20_000 && !readers.Any(reader => reader.IsFaulted); change++)
        {
            var key = $"{random.Next(200)}";
            if (random.Next(2) == 0)
                fixture.Put(key);
            else
                fixture.Do(new Commands.WriteCommand(Text.Delete(key)));
        }

        Volatile.Write(ref ended, true);
        await Task.WhenAll(readers);
    }

    [Fact]
    public void An_installed_state_is_counted_again()
    {
        using var fixture = new KeyspaceFixture();
        for (var number = 0; number < 50; number++)
            fixture.Put($"k{number:d2}");
        Check(fixture, KeyRange.All, 50);
        fixture.Store.Reload();
        fixture.Put("x");
        Check(fixture, KeyRange.All, 51);
        Check(fixture, KeyRange.All, 51);
    }

    [Fact]
    [Reaches("keyspace: keys counted", "keyspace: bucket split")]
    public void Many_keys_that_are_added_in_one_place_are_counted()
    {
        using var fixture = new KeyspaceFixture();
        for (var number = 0; number < 50; number++)
            fixture.Put($"k{number:d2}");
        Check(fixture, Range("k", "l"), 50);
        for (var number = 0; number < 50; number++)
            fixture.Put($"k25/{number:d2}");
        Check(fixture, Range("k25/20", "l"), 30 + 24);
    }

    [Fact]
    public void The_pages_of_an_older_revision_are_counted_once()
    {
        using var fixture = new KeyspaceFixture();
        for (var number = 0; number < 50; number++)
            fixture.Put($"k{number:d2}");
        var at = fixture.Store.Revision.Value;
        fixture.Delete("k40");
        using var view = fixture.Tables.Pin();
        var counter = new KeyCounter(bucketKeys: 1);
        var (range, walked) = (Range("k", "l"), new List<long>());
        for (var left = 50; left > 0; left -= 10)
        {
            var counts = new RangeCounter(counter, view.Applied, range, at, StateRecord.Load(view), fixture.Tables.Pin);
            var page = (RangeResult)DeferredKeys.OfRange(at + 1, new RangeCursor(new RangeOperation(range, Limit: 10), new ReadPoint(at), counts)).Read(view);
            Assert.Equal((left, 10, left > 10), (page.Count, page.KeyValues.Length, page.More));
            range = range with { From = (byte[])[.. page.KeyValues[^1].Key.Span, 0] };
            walked.Add(counts.Walked);
        }

        Assert.Equal([40, 0, 0, 0, 0], walked);
    }

    [Fact]
    public void The_whole_store_is_counted_without_reading_it()
    {
        using var fixture = new KeyspaceFixture();
        for (var number = 0; number < 50; number++)
            fixture.Put($"k{number:d2}");
        using var view = fixture.Tables.Pin();
        var counts = new RangeCounter(
            new KeyCounter(bucketKeys: 1), view.Applied, KeyRange.All, fixture.Store.Revision.Value,
            StateRecord.Load(view), fixture.Tables.Pin);
        var cursor = new RangeCursor(new RangeOperation(KeyRange.All, CountOnly: true), new ReadPoint(fixture.Store.Revision.Value), counts);
        Assert.Equal(50, ((RangeResult)DeferredKeys.OfRange(0, cursor).Read(view)).Count);
        Assert.Equal(0, counts.Walked);
    }

    private static void Check(KeyspaceFixture fixture, KeyRange range, int wanted)
    {
        using var view = fixture.Store.Pin();
        Assert.Equal(wanted, view.Range(new RangeOperation(range, CountOnly: true)).Count);
        var limited = view.Range(new RangeOperation(range, Limit: 2));
        Assert.Equal((wanted, Math.Min(wanted, 2), wanted > 2), (limited.Count, limited.KeyValues.Length, limited.More));
    }
}
