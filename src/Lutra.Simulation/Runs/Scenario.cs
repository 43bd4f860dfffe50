using System.Collections.Immutable;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Everything that is drawn from one seed. Each fault and each workload has its own random stream, so switching off or reducing one part
/// does not change the others, and a failure can be narrowed down.
/// </summary>
/// <param name="Seed">The source of all random numbers.</param>
/// <param name="Voters">From 1 to 7.</param>
/// <param name="Clients">From 1 to 16 for each workload.</param>
/// <param name="FaultsFor">How long faults occur, in virtual time.</param>
/// <param name="Faults">Names from the list of faults.</param>
/// <param name="Workloads">Names from the list of workloads.</param>
/// <param name="BareMajority">After the faults only a majority of the voters remains. The others never return.</param>
/// <param name="BeyondBudget">More disks may be damaged than the cluster tolerates. It may stop, but must not lie.</param>
internal sealed record Scenario(
    ulong Seed, int Voters, int Clients, TimeSpan FaultsFor, ImmutableArray<string> Faults, ImmutableArray<string> Workloads, bool BareMajority,
    bool BeyondBudget)
{
    /// <summary>The area at which it is aimed, or "all".</summary>
    public string Area { get; init; } = "all";

    /// <summary>The number of machines besides the voters that may join: 1 to 3 if members change.</summary>
    public int Standby => Faults.Contains(MembersFault.Title) ? RandomScenario.StandbyOf(Seed) : 0;

    /// <summary>The command that repeats this run.</summary>
    public string ReproLine
    {
        get
        {
            var line = $"lutra sim --seed {Seed} --seconds {FaultsFor.TotalSeconds:0.###}";
            var drawn = RandomScenario.Draw(Seed, FaultsFor, Area);
            if (Area != "all")
                line += $" --area {Area}";
            if (Voters != drawn.Voters)
                line += $" --voters {Voters}";
            if (Clients != drawn.Clients)
                line += $" --clients {Clients}";
            if (!Faults.SequenceEqual(drawn.Faults))
                line += $" --faults {(Faults.IsEmpty ? "none" : string.Join(',', Faults))}";
            if (!Workloads.SequenceEqual(drawn.Workloads))
                line += $" --workloads {string.Join(',', Workloads)}";
            if (BareMajority != drawn.BareMajority)
                line += $" --core {(BareMajority ? "majority" : "all")}";
            if (BeyondBudget != drawn.BeyondBudget)
                line += $" --damage {(BeyondBudget ? "beyond" : "within")}";
            return line;
        }
    }
}
