using Lutra.Simulation.Machine.Disk;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tests.Tables;

/// <summary>
/// Flushes, merges and sweeps never change what a reader sees, neither halfway nor when the disk fails. The next merge may well repair
/// a wrong state, so it is not enough to look at the end.
/// </summary>
public sealed class MaintenanceTests
{
    private static readonly int Runs = Tier.Pick(40, check: 200, full: 4000);

    public enum DiskError
    {
        FailedRead,
        Misread,
        FailedWrite,
        FailedSync,
        FailedSyncThatStaysCached,
    }

    [Fact]
    public void Readers_see_the_same_keys_after_every_change_of_the_tables() => Seeded.ForAll(Runs, random =>
    {
        var rule = new DropBelowFloorRule();
        var options = (random.Next(3) == 0 ? TableFixture.WithBlobs : TableFixture.Small) with
        {
            TableBytes = random.Next(100, 1_000),
            TablesMax = random.Next(2, 5),
        };
        using var fixture = new TableFixture((ulong)random.Next(), options, rule);
        fixture.Open();
        for (var round = 0; round < 20; round++)
        {
            WriteAndDelete(fixture, random, keys: 1 << random.Next(6));
            rule.Floor = random.Next(4) == 0 ? rule.Floor : fixture.LastVersion;
            BeginMaintenance(fixture, random);
            for (var tables = TablesOf(fixture); fixture.Scheduler.RunOne();)
            {
                if (tables.SequenceEqual(TablesOf(fixture)))
                    continue;
                tables = TablesOf(fixture);
                fixture.AssertShownAbove(rule.Floor);
            }
        }

        Assert.Empty(fixture.Failures);
        Assert.Null(fixture.Crash);
    });

    [Theory]
    [InlineData(DiskError.FailedRead)]
    [InlineData(DiskError.Misread)]
    [InlineData(DiskError.FailedWrite)]
    [InlineData(DiskError.FailedSync)]
    [InlineData(DiskError.FailedSyncThatStaysCached)]
    public void D02_an_error_at_any_operation_of_maintenance_loses_nothing(DiskError error)
    {
        foreach (var seed in Search.Rounds(Tier.Pick(1, check: 3, full: 30)))
        {
            var operation = 1;
            while (FailsAndLosesNothing(seed, error, operation))
                operation++;
            Assert.True(operation > 20, $"There were only {operation} operations.");
        }
    }

    /// <summary>False if maintenance has ended before that operation.</summary>
    private static bool FailsAndLosesNothing(int seed, DiskError error, int operation)
    {
        var random = new Random(seed);
        var rule = new DropBelowFloorRule();
        using var fixture = new TableFixture((ulong)seed, TableFixture.WithBlobs with { BlockCacheBytes = 1_000 }, rule);
        fixture.Open();
        var faults = fixture.Disk.Faults;
        Arm(faults, error, operation);
        for (var round = 0; round < 6 && fixture is { Crash: null, Failures: [] }; round++)
        {
            WriteAndDelete(fixture, random, keys: 6);
            rule.Floor = fixture.Store.Durable.Index.Value;
            BeginMaintenance(fixture, random);
            fixture.Settle();
        }

        if (faults is not { FailReadIn: 0, MisreadIn: 0, FailWriteIn: 0, FailSyncIn: 0 })
            return false;
        Assert.True(fixture.Crash is null or DiskException, $"Operation {operation}: {fixture.Crash}");

        // The next process builds on whatever it finds, and only the power cut shows whether that was on the disk.
        var flushed = fixture.Flushed.LastOrDefault();
        fixture.Restart();
        Assert.True(fixture.Store.Durable.Index >= flushed.Index, $"Operation {operation}: the flush at {flushed} was lost.");
        fixture.AssertShownAbove(rule.Floor);
        fixture.Settle();
        var found = fixture.Store.Durable;
        fixture.Restart(powerCut: random);
        Assert.Equal(found, fixture.Store.Durable);
        fixture.AssertShownAbove(rule.Floor);
        return true;
    }

    private static void Arm(DiskFaults faults, DiskError error, int operation)
    {
        faults.FailReadIn = error == DiskError.FailedRead ? operation : 0;
        faults.MisreadIn = error == DiskError.Misread ? operation : 0;
        faults.FailWriteIn = error == DiskError.FailedWrite ? operation : 0;
        faults.FailSyncIn = error is DiskError.FailedSync or DiskError.FailedSyncThatStaysCached ? operation : 0;
        faults.FailedSyncStaysCached = error == DiskError.FailedSyncThatStaysCached;
    }

    private static void WriteAndDelete(TableFixture fixture, Random random, int keys)
    {
        for (var count = 0; count < keys; count++)
        {
            var value = new byte[random.Next(3) == 0 ? 0 : random.Next(1, 100)];
            random.NextBytes(value);
            fixture.Put(ModelKeys.Any(random), value);
        }

        fixture.Publish();
    }

    private static void BeginMaintenance(TableFixture fixture, Random random)
    {
        fixture.Store.RequestFlush();
        switch (random.Next(4))
        {
            case 0:
                fixture.Store.MergeAll();
                break;
            case 1:
                fixture.Store.Reclaim();
                break;
        }
    }

    private static Table[] TablesOf(TableFixture fixture)
    {
        using var view = fixture.Store.Pin();
        return [.. view.Tables];
    }
}
