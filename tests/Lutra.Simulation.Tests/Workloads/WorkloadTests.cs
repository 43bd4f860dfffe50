using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Tests.Workloads;

public sealed class WorkloadTests
{
    public static TheoryData<string> Workloads =>
        [.. RandomScenario.WorkloadNames.Where((_, at) => at % Tier.Pick(4, check: 1, full: 1) == 0)];

    [Theory]
    [MemberData(nameof(Workloads))]
    public void Each_workload_does_something_and_sees_nothing_wrong_while_nodes_die(string workload)
    {
        // Backups make few requests, so they need more time.
        var seconds = workload is "backups" or "point-in-time" ? 60 : Tier.Pick(10, full: 30);
        var report = SimulationRun.Run(RandomScenario.Draw(9, TimeSpan.FromSeconds(seconds)) with { Voters = 3, Clients = 5, Faults = ["kill", "partition"], Workloads = [workload], BeyondBudget = false });
        Assert.True(report.Violation is null, $"{report.Scenario.ReproLine}: {report.Violation}");
        Assert.True(report.RequestsDone > 100, $"Only {report.RequestsDone} requests were done.");
    }

    [Fact]
    [CheckTier]
    public void More_writes_than_a_node_takes_make_no_election_and_all_end()
    {
        foreach (var seed in Search.Rounds(Tier.Pick(1, full: 5), first: 1))
        {
            var drawn = RandomScenario.Draw((ulong)seed, TimeSpan.FromSeconds(30)) with { BeyondBudget = false };
            var report = SimulationRun.Run(
                drawn with { Voters = 3, Clients = 3, Faults = [], Workloads = ["overload", "counting"], BareMajority = false });
            Assert.True(report.Violation is null, $"{report.Scenario.ReproLine}: {report.Violation}");
            var healedAt = report.Timeline.First(entry => entry.Text.StartsWith("healed", StringComparison.Ordinal)).At;
            var transfers = report.LogLines.Count(line => line.At < healedAt && line.Text.EndsWith("which has a higher leader priority.", StringComparison.Ordinal));
            Assert.Equal(1 + transfers, report.Timeline.Count(entry => entry.At < healedAt && entry.Text.StartsWith("leads", StringComparison.Ordinal)));
        }
    }
}
