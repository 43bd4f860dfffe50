using Lutra.Raft;
using Lutra.Simulation.Coverage;
using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Tests.Coverage;

public sealed class CoverageTests
{
    [Fact]
    public void There_are_more_than_a_hundred_marks_and_each_has_a_name_of_its_own()
    {
        var names = CoverageCatalogue.All.Select(mark => mark.Name).ToArray();
        Assert.True(names.Length > 100, $"Only {names.Length} marks.");
        Assert.Equal(names.Length, names.Distinct().Count());
        Assert.Contains("raft: check quorum steps down", names);
    }

    // The step "simulation" of ./check requires the common points, and TakeoverTests those of takeovers.
    [Fact]
    public void Every_point_that_seeds_may_miss_is_named_by_a_test()
    {
        // The source is read, because no test project can reference all others.
        var named = Directory.EnumerateFiles(Path.Combine(Repository.Root(), "tests"), "*Tests.cs", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .Where(line => line.TrimStart().StartsWith("[Reaches(", StringComparison.Ordinal))
            .SelectMany(line => line.Split('"'));
        var rare = CoverageCatalogue.All.Except(TakeoverCoverage.All).Where(point => point.Mark.Expected != MarkClass.Common);
        string[] missing = [.. rare.Select(point => point.Name).Except(named)];
        Assert.True(missing.Length == 0, $"No test has the attribute [Reaches] for: {string.Join(", ", missing)}");
    }

    [Fact]
    [CheckTier]
    public void Common_marks_are_hit_by_a_few_runs_and_counted_once_for_each_run()
    {
        var tally = new CoverageTally();
        for (ulong seed = 1; seed <= 3; seed++)
            tally.Add(SimulationRun.Run(seed, TimeSpan.FromSeconds(5)).Coverage);
        var segmentBegun = tally.All.Single(each => each.Mark.Name == "storage: segment begun");
        Assert.Equal(3, segmentBegun.Runs);
        Assert.DoesNotContain(segmentBegun.Mark, tally.Missing(MarkClass.Common));
    }
}
