using System.Collections.Immutable;
using Lutra.Simulation.Runs;

namespace Lutra.Cli.Commands.Sim;

/// <summary>The scenarios to run: drawn from the seeds, with the overrides of the command line.</summary>
internal sealed record SimPlan(ulong First, int Count, int Jobs, TimeSpan? FaultsFor)
{
    /// <summary>The part of the product that the scenarios aim at.</summary>
    public string Area { get; init; } = "all";

    /// <summary>Starts no new run after the first failure.</summary>
    public bool StopsAtFailure { get; init; }

    public int? Voters { get; init; }

    public int? Clients { get; init; }

    public ImmutableArray<string>? Faults { get; init; }

    public ImmutableArray<string>? Workloads { get; init; }

    public bool? BareMajority { get; init; }

    public bool? BeyondBudget { get; init; }

    /// <summary>Prints the actions on the nodes and their log lines.</summary>
    public bool IsTraced { get; init; }

    /// <summary>Prints how many runs reached each coverage point.</summary>
    public bool WithMarks { get; init; }

    /// <summary>Prints a hash of each run's result.</summary>
    public bool WithFingerprints { get; init; }

    /// <summary>The number of runs that minimising the first failure may take.</summary>
    public int MinimiseRuns { get; init; }

    /// <summary>The folder for reports of failed seeds. Null: none are written.</summary>
    public string? ReportFolder { get; init; }

    public Scenario ScenarioOf(ulong seed)
    {
        var drawn = RandomScenario.Draw(seed, FaultsFor, Area);
        return drawn with
        {
            Voters = Voters ?? drawn.Voters,
            Clients = Clients ?? drawn.Clients,
            Faults = Faults ?? drawn.Faults,
            Workloads = Workloads ?? drawn.Workloads,
            BareMajority = BareMajority ?? drawn.BareMajority,
            BeyondBudget = BeyondBudget ?? drawn.BeyondBudget,
        };
    }
}
