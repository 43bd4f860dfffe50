using System.Collections.Immutable;
using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Tests.Runs;

/// <summary>Runs that once revealed a bug that is hard to test otherwise.</summary>
public sealed class FoundTests
{
    [Fact]
    public void S06_a_state_that_is_being_installed_keeps_its_files_when_its_sender_ends_the_transfer() =>
        Holds(24, 3.188, "reads", "pause", "wipe", "partition", "clog", "broken-connections", "hand-over");

    [Fact]
    public void A_disk_that_became_slow_in_an_idle_cluster_delays_only_the_first_writes() =>
        Holds(1000305, 1, "elections", "lasting-slow-disk");

    private static void Holds(ulong seed, double seconds, string area, params ImmutableArray<string> faults)
    {
        var report = SimulationRun.Run(RandomScenario.Draw(seed, TimeSpan.FromSeconds(seconds), area) with { Faults = faults, Workloads = ["counting"] });
        Assert.True(report.Violation is null, $"{report.Scenario.ReproLine}: {report.Violation}");
    }
}
