using System.Collections.Immutable;
using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Tests.Faults;

public sealed class FaultTests
{
    // In the gate, the seeds of the native simulator draw from all faults.
    public static TheoryData<string> Faults => [.. RandomScenario.FaultNames.Where((_, at) => at % Tier.Pick(4, full: 1) == 0)];

    [Theory]
    [CheckTier]
    [MemberData(nameof(Faults))]
    public void Each_fault_strikes_and_the_cluster_survives_it(string fault)
    {
        // A fault that strikes when voters change needs changes of members.
        ImmutableArray<string> faults = fault == "split-change" ? ["members", fault] : [fault];
        var scenario = RandomScenario.Draw(5, TimeSpan.FromSeconds(40)) with { Voters = 3, Clients = 2, Faults = faults, BeyondBudget = false };
        var report = SimulationRun.Run(Tier.Pick(scenario with { Clients = 1, Workloads = ["lists"] }, full: scenario));
        Assert.True(report.Violation is null, $"{report.Scenario.ReproLine}: {report.Violation}");
        Assert.Contains(report.Timeline, entry => !entry.Text.StartsWith("leads", StringComparison.Ordinal) && entry.At < TimeSpan.FromSeconds(40) && entry.Text != "storm");
    }

    [Fact]
    public void A_world_without_faults_has_no_unknown_outcome()
    {
        var report = SimulationRun.Run(RandomScenario.Draw(6, TimeSpan.FromSeconds(20)) with { Voters = 3, Faults = [], Workloads = ["counting"], BareMajority = false });
        Assert.Null(report.Violation);
        Assert.Equal(0, report.RequestsUnknown);
        Assert.True(report.RequestsDone > 100);
    }
}
