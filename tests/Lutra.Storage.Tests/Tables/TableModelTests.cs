using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class TableModelTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_store_is_a_sorted_map_through_flushes_merges_kills_and_power_cuts(bool withBlobs) =>
        Seeded.ForAll(Tier.Pick(5, check: 15, full: 400), random =>
        {
            var options = OptionsOf(withBlobs, random);
            using var fixture = new TableFixture((ulong)random.Next(), options);
            fixture.Open();
            List<TableView> views = [];
            for (var step = 0; step < 80; step++)
            {
                switch (random.Next(20))
                {
                    case 0:
                        fixture.Store.RequestFlush();
                        break;
                    case < 4:
                        views.Add(fixture.Store.Pin());
                        break;
                    case 4 when views.Count > 0:
                        // A view shows its state after any number of flushes and merges.
                        var place = random.Next(views.Count);
                        fixture.States[views[place].Applied].AssertShownBy(views[place], random);
                        views[place].Dispose();
                        views.RemoveAt(place);
                        break;
                    case 5 when random.Next(4) == 0:
                        views.ForEach(view => view.Dispose());
                        views.Clear();
                        var durable = fixture.Flushed.LastOrDefault();
                        fixture.Restart(random.Next(2) == 0 ? random : null);
                        Assert.True(fixture.Store.Durable.Index >= durable.Index, $"The flush at {durable} was lost.");
                        break;
                    case < 14:
                        for (var events = random.Next(30); events > 0; events--)
                            fixture.Scheduler.RunOne();
                        break;
                    default:
                        fixture.Batch(random, puts: random.Next(12), valueBytesMax: random.Next(8) == 0 ? 3 * Block.SharedBytesMax : 60);
                        break;
                }
            }
            foreach (var view in views)
            {
                fixture.States[view.Applied].AssertShownBy(view, random);
                view.Dispose();
            }
            fixture.AssertShown(random);
            fixture.FlushAll();
            fixture.Restart();
            fixture.AssertShown(random);
            fixture.Settle();

            // Tables whose keys happen not to overlap form one run, so there can be more tables than runs.
            using var settled = fixture.Store.Pin();
            Assert.True(options != TableFixture.Small || settled.RunCount <= options.TablesMax, $"{settled.RunCount} runs are left.");
            Assert.Equal(settled.Tables.Length, fixture.TablePaths.Count);
            Assert.Empty(fixture.Failures);
            Assert.Null(fixture.Crash);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_merge_drops_what_its_rule_drops_and_readings_above_the_floor_do_not_notice(bool withBlobs) =>
        Seeded.ForAll(Tier.Pick(5, check: 15, full: 400), random =>
        {
            var rule = new DropBelowFloorRule();
            using var fixture = new TableFixture((ulong)random.Next(), OptionsOf(withBlobs, random), rule);
            fixture.Open();
            for (var batch = 0; batch < 60; batch++)
            {
                fixture.Batch(random, puts: 8, valueBytesMax: random.Next(2) == 0 ? 1 : 60);
                if (random.Next(3) == 0)
                    fixture.Settle();
                if (random.Next(5) == 0)
                    rule.Floor = Math.Max(rule.Floor, fixture.LastVersion - (ulong)random.Next((int)Math.Min(10, fixture.LastVersion)));
            }
            fixture.FlushAll();
            using var view = fixture.Store.Pin();
            for (var asked = 0; asked < 60; asked++)
            {
                var key = ModelKeys.Any(random);
                var at = rule.Floor + (ulong)random.Next((int)(fixture.LastVersion - rule.Floor) + 1);
                var expected = fixture.Model.Find(key, at) is { Length: > 0 } value ? value : null;
                var found = view.TryGet(key, at, out _, out var read) && !read.IsEmpty ? read.ToArray() : null;
                Assert.Equal(expected, found);
            }
            Assert.True(rule.Dropped > 0);
        });

    [Fact]
    public void Every_reference_has_its_blob_through_sweeps_interrupted_merges_and_power_cuts() =>
        Seeded.ForAll(Tier.Pick(4, check: 10, full: 400), random =>
        {
            var rule = new DropBelowFloorRule();
            var options = TableFixture.WithBlobs with { TableBytes = random.Next(100, 3_000), StepBytes = random.Next(100, 10_000) };
            using var fixture = new TableFixture((ulong)random.Next(), options, rule);
            fixture.Open();
            for (var step = 0; step < 100; step++)
            {
                if (fixture.Store.HasRoom)
                    fixture.Batch(random, valueBytesMax: 200);
                rule.Floor = random.Next(4) == 0 ? fixture.Store.Durable.Index.Value : rule.Floor;
                switch (random.Next(12))
                {
                    case 0:
                        fixture.Store.MergeAll();
                        break;
                    case 1:
                        fixture.Store.Reclaim();
                        break;
                    case 2:
                        fixture.Restart(powerCut: random);
                        break;
                }
                for (var events = random.Next(60); events > 0; events--)
                    fixture.Scheduler.RunOne();
                fixture.AssertShownAbove(rule.Floor);
            }
            fixture.Settle();
            Assert.Empty(fixture.Failures);
            Assert.Null(fixture.Crash);
        });

    private static TableOptions OptionsOf(bool withBlobs, Random random) =>
        withBlobs ? TableFixture.WithBlobs : random.Next(2) == 0 ? TableFixture.Small : TableFixture.SmallTables;
}
