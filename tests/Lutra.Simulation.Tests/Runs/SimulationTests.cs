using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Tests.Runs;

/// <summary>Whole nodes on one thread with every fault.</summary>
public sealed class SimulationTests
{
    public static TheoryData<int> Rounds => [.. Enumerable.Range(1, Tier.Pick(4, full: 30))];

    [Theory]
    [MemberData(nameof(Rounds))]
    public void What_was_promised_holds_and_the_cluster_heals(int round)
    {
        var report = SimulationRun.Run((ulong)Seeded.Seed(round), TimeSpan.FromSeconds(15));
        Assert.True(report.Violation is null, $"{report.Scenario.ReproLine}: {report.Violation}");
    }

    [Theory]
    [CheckTier]
    [InlineData(42)]
    [InlineData(43)]
    public void One_seed_run_twice_gives_the_same_bytes(ulong seed) =>
        Assert.Equal(SimulationRun.Run(seed, TimeSpan.FromSeconds(8)).Fingerprint, SimulationRun.Run(seed, TimeSpan.FromSeconds(8)).Fingerprint);
}
