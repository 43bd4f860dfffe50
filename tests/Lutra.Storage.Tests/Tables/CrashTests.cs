using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Storage.Tables;

namespace Lutra.Storage.Tests.Tables;

/// <summary>Cuts the power at every disk operation. Whatever unsynced data survive, a published state is there again.</summary>
public sealed class CrashTests
{
    private static readonly int Workloads = Tier.Pick(1, check: 3, full: 3);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void S02_S07_D07_a_power_cut_at_any_operation_of_opening_flushing_editing_and_merging_leaves_a_published_state(bool manyTables)
    {
        var crashes = Sweep(
            manyTables ? TableFixture.SmallTables : TableFixture.Small,
            prepare: _ => { },
            run: (fixture, random) =>
            {
                fixture.Open();
                for (var i = 0; i < 7; i++)
                {
                    fixture.Batch(random);
                    fixture.FlushAll();
                }
            },
            check: (fixture, _) => Assert.True(fixture.Store.Durable.Index >= fixture.Flushed.LastOrDefault().Index));
        // Seven flushes with nine operations each, and two merges.
        Assert.True(crashes > 80, $"{crashes} operations");
    }

    [Fact]
    public void A_power_cut_at_any_operation_of_writing_and_merging_blob_tables_leaves_a_published_state()
    {
        var crashes = Sweep(
            TableFixture.WithBlobs,
            prepare: _ => { },
            run: (fixture, random) =>
            {
                fixture.Open();

                // Each flush adds at most one blob table, and the keys decide when the first ones are merged.
                for (var flushes = 0; flushes < 5 || fixture.BlobPaths.Count == flushes; flushes++)
                {
                    Assert.InRange(flushes, 0, 20);
                    fixture.Batch(random, puts: 3, valueBytesMax: 200);
                    fixture.FlushAll();
                }
                Assert.NotEmpty(fixture.BlobPaths);
            },
            check: (fixture, _) => Assert.True(fixture.Store.Durable.Index >= fixture.Flushed.LastOrDefault().Index));
        Assert.True(crashes > 70, $"{crashes} operations");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void S02_S07_a_power_cut_at_any_operation_of_an_installation_leaves_the_old_state_or_the_new_one(bool withBlobs)
    {
        var options = withBlobs ? TableFixture.WithBlobs : TableFixture.Small;
        using var source = new TableFixture(99, options);
        source.Open();
        source.LastVersion = 500;
        for (var i = 0; i < 3; i++)
        {
            source.Batch(new Random(i), puts: 40);
            source.FlushAll();
        }
        var applied = source.Store.Durable;
        using var set = source.Store.PinTables();
        Assert.True(set.Files.Count > 1);
        var old = LogPosition.Zero;
        var oldSeen = 0;
        var newSeen = 0;
        Sweep(
            options,
            prepare: fixture =>
            {
                fixture.Open();
                for (var i = 0; i < 2; i++)
                {
                    fixture.Batch(new Random(i));
                    fixture.FlushAll();
                }
                old = fixture.Store.Durable;
                fixture.Batch(new Random(7));
                fixture.States[applied] = source.Model;
            },
            run: (fixture, _) =>
            {
                var installed = false;
                fixture.Store.Install(Received(fixture, source.Disk, set), applied, () => installed = true);
                fixture.Settle();
                if (fixture.Crash is null)
                    Assert.True(installed);
                if (installed)
                    fixture.Flushed.Add(applied);
            },
            check: (fixture, random) =>
            {
                Assert.Contains(fixture.Store.Durable, new[] { old, applied });
                if (fixture.Flushed.Contains(applied))
                    Assert.Equal(applied, fixture.Store.Durable);
                if (fixture.Store.Durable == applied)
                {
                    newSeen++;
                    return;
                }
                oldSeen++;
                foreach (var left in fixture.Disk.Paths.Where(path => path.StartsWith("incoming/", StringComparison.Ordinal)))
                    fixture.Files.Delete(left);
                fixture.Store.Install(Received(fixture, source.Disk, set), applied, () => { });
                fixture.Settle();
                Assert.Equal(applied, fixture.Store.Applied);
                fixture.GoOnFrom(applied);
                fixture.AssertShown(random);
            });
        Assert.True(oldSeen > 0 && newSeen > 0);
    }

    internal static string[] Received(TableFixture fixture, SimulatedDisk from, PinnedTables set) =>
    [
        .. set.Files.Select((file, place) =>
        {
            var path = $"incoming/{place}";
            fixture.Disk.Plant(path, from.ReadAll(file.Path));
            return path;
        }),
    ];

    /// <summary>
    /// Runs each workload with a crash at the first operation, then the second, and so on until it succeeds. Returns the number of
    /// operations of the longest.
    /// </summary>
    private static int Sweep(
        TableOptions options, Action<TableFixture> prepare, Action<TableFixture, Random> run, Action<TableFixture, Random> check)
    {
        var operationsMax = 0;
        foreach (var seed in Search.Rounds(Workloads))
        {
            var random = new Random(seed);
            var workloadSeed = random.Next();
            for (var crashIn = 1; ; crashIn++)
            {
                using var fixture = new TableFixture((ulong)workloadSeed, options);
                prepare(fixture);
                fixture.Disk.Faults.CrashIn = crashIn;
                try
                {
                    run(fixture, new Random(workloadSeed));
                }
                catch (SimulatedCrashException)
                {
                    // The operation was the test's own call.
                }
                catch (Xunit.Sdk.XunitException) when (!fixture.Process.IsAlive)
                {
                    // The expected state is impossible after a crash.
                }
                if (fixture.Process.IsAlive)
                    break;
                operationsMax = Math.Max(operationsMax, crashIn);
                fixture.Disk.Faults.CrashIn = 0;
                fixture.Restart(powerCut: random);
                check(fixture, random);
                fixture.AssertShown(random);
                fixture.Settle();
                using (var set = fixture.Store.PinTables())
                    Assert.Equal(set.Files.Select(file => file.Path).Order(StringComparer.Ordinal), fixture.TablePaths);
                fixture.Batch(random);
                fixture.FlushAll();
                fixture.Restart();
                fixture.AssertShown(random);
                Assert.Empty(fixture.Failures);
            }
        }

        return operationsMax;
    }
}
