using System.Collections.Immutable;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Faults;
using Lutra.Simulation.Runs.Mistakes;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Draws a scenario from its seed. Each kind of fault is on or off, so that faults do not hide each other (swarm testing).
/// </summary>
internal static class RandomScenario
{
    private const double FaultOff = 0.4;
    private const double MistakeOff = 0.8;
    private const double NoFaults = 0.05;
    private const double RangeBeyond = 0.1;
    private static readonly int[] voters = [1, 2, 3, 3, 3, 3, 3, 5, 5, 7];

    /// <summary>All valid names in <see cref="Scenario.Faults"/>.</summary>
    public static ImmutableArray<string> FaultNames => [.. FaultCatalogue.Names, .. MistakeCatalogue.Names];

    /// <summary>All valid names in <see cref="Scenario.Workloads"/>.</summary>
    public static ImmutableArray<string> WorkloadNames => [.. WorkloadCatalogue.Names];

    /// <summary>All valid names in <see cref="Scenario.Area"/>.</summary>
    public static ImmutableArray<string> AreaNames => [.. Runs.Area.Names];

    /// <param name="faultsFor">How long faults occur; null: random, from 10 to 60 s.</param>
    /// <param name="area">The area at which the scenario is aimed.</param>
    public static Scenario Draw(ulong seed, TimeSpan? faultsFor = null, string area = "all")
    {
        var aim = Area.Of(area);
        var random = new Random(StreamSeed.For(seed, "world"));
        var calm = random.Chance(NoFaults) && !aim.HasFrequentFaults;
        var length = TimeSpan.FromSeconds(random.Next(10, 61));
        var drawnVoters = random.OneOf(voters);
        var drawnClients = (int)Math.Round(random.LogUniform(1, 16));
        var bare = random.Next(2) == 0;
        var beyond = random.Chance(RangeBeyond);
        var (size, clients) = aim.Size(drawnVoters, drawnClients, random);
        // Each name has its own random stream, so a new fault or workload does not change the others.
        var faults = FaultNames.RemoveAll(name => calm
            || DrawFor(seed, name).Chance(aim.OffProbability(name) ?? (MistakeCatalogue.Names.Contains(name) ? MistakeOff : FaultOff)));
        var workloads = aim.Workloads.Where(name => DrawFor(seed, name).Chance(WorkloadCatalogue.On(name))).ToImmutableArray();
        return new Scenario(
            seed, size, clients, faultsFor ?? length, faults, workloads.IsEmpty ? [random.OneOf(aim.Workloads)] : workloads, bare, beyond)
        {
            Area = area,
        };
    }

    /// <summary>The number of standby machines if members change.</summary>
    internal static int StandbyOf(ulong seed) => DrawFor(seed, "standby").Next(1, 4);

    private static Random DrawFor(ulong seed, string name) => new(StreamSeed.For(seed, $"world: {name}"));
}
