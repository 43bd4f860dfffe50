using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Tests.Model;
using Lutra.Simulation.Machine.Disk;

namespace Lutra.Keyspace.Tests;

/// <summary>Halts the machine at every file operation of a run with applies, flushes and merges.</summary>
public sealed class PowerCutTests
{
    private static readonly RangeOperation everything = new(KeyRange.All);

    [Fact]
    public void S07_K01_after_a_power_cut_at_any_file_operation_the_state_is_the_models_at_the_applied_index()
    {
        using var reference = new KeyspaceFixture();
        var (hashes, contents) = Run(reference);
        var crashes = 0;
        for (var crashIn = 1; RunWithCrash(reference, hashes, contents, crashIn); crashIn++)
            crashes++;

        // Enough for flushes, edits of the manifest and merges.
        Assert.InRange(crashes, 60, 2_000);
    }

    [Fact]
    public void S02_D07_state_found_at_a_restart_survives_a_power_cut()
    {
        // Found by seed 200193. The process dies after the manifest was renamed and before the new name is durable; the machine stays up.
        foreach (var seed in Search.Rounds(20))
        {
            using var fixture = new KeyspaceFixture(KeyspaceFixture.Small, seed: (ulong)seed);
            for (var number = 0; number < 5; number++)
                fixture.Put($"{number}");
            fixture.Disk.Faults.CrashOn = "rename of tables/manifest";
            fixture.Flush();
            Assert.NotNull(fixture.Crash);
            fixture.Disk.Faults.CrashOn = null;
            fixture.ReopenTables();
            var found = fixture.Store.Applied;
            fixture.ReopenTables(new Random(seed));
            Assert.Equal(found, fixture.Store.Applied);
        }
    }

    // Commands of every kind, with the state hash and the model's keys after each.
    private static (List<UInt128> Hashes, List<string> Contents) Run(KeyspaceFixture reference)
    {
        var model = new ModelKeyspace();
        var draw = new RandomCommands(new Random(Seeded.Seed(11)));
        List<UInt128> hashes = [reference.Hash()];
        List<string> contents = [model.Read(everything)];
        for (var i = 0; i < 120; i++)
        {
            var key = draw.IdempotencyKey();
            var command = i % 25 == 24 ? new CompactCommand(new Revision(model.Revision - 3)) : draw.Command();
            if (command is not (WriteCommand or CompactCommand))
                key = null;
            reference.TimeMillis += 100;
            reference.Do(command, key);
            model.Apply(new CommandEnvelope(default, reference.TimeMillis, key), command);
            hashes.Add(reference.Hash());
            contents.Add(model.Read(everything));
            Assert.Equal(contents[^1], ResultText.Of(reference.Range(everything)));
        }

        return (hashes, contents);
    }

    private static bool RunWithCrash(KeyspaceFixture reference, List<UInt128> hashes, List<string> contents, int crashIn)
    {
        var random = new Random(Seeded.Base + crashIn);
        using var fixture = new KeyspaceFixture(KeyspaceFixture.Small, seed: (ulong)crashIn);
        fixture.Disk.Faults.CrashIn = crashIn;
        foreach (var entry in reference.Log)
        {
            fixture.Append(entry.Payload, entry.Kind, publish: random.Next(4) > 0);
            if (random.Next(10) == 0)
                fixture.Tables.RequestFlush();
            if (random.Next(3) == 0)
                fixture.Scheduler.RunUntilIdle();
            if (fixture.Crash is not null)
                break;
        }

        var hasCrashed = fixture.Crash is not null;
        if (hasCrashed)
            Assert.IsType<SimulatedCrashException>(fixture.Crash);
        ReopenDespiteCrashes(fixture, random);

        var at = (int)fixture.Store.Applied.Index.Value;
        Assert.Equal(hashes[at], fixture.Hash());
        Assert.Equal(contents[at], ResultText.Of(fixture.Range(everything)));

        fixture.Follow(reference, () => random.Next(2) == 0);
        Assert.Equal(hashes[^1], fixture.Hash());
        Assert.Equal(contents[^1], ResultText.Of(fixture.Range(everything)));
        return hasCrashed;
    }

    // Sometimes the crash happens while the store is opened.
    private static void ReopenDespiteCrashes(KeyspaceFixture fixture, Random random)
    {
        fixture.Disk.Faults.CrashIn = random.Next(6);
        for (var isOpen = false; !isOpen;)
        {
            try
            {
                fixture.ReopenTables(powerCut: random);
                isOpen = true;
            }
            catch (SimulatedCrashException)
            {
                fixture.Disk.Faults.CrashIn = 0;
            }
        }

        fixture.Disk.Faults.CrashIn = 0;
    }
}
