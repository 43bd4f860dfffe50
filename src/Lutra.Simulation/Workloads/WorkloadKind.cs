namespace Lutra.Simulation.Workloads;

/// <summary>A kind of workload, for the <see cref="WorkloadCatalogue"/>.</summary>
/// <param name="Name">One word, as `lutra sim` prints it.</param>
/// <param name="Create">Creates the workload for one run.</param>
internal sealed record WorkloadKind(string Name, Func<WorkloadContext, Workload> Create)
{
    /// <summary>The probability that a scenario has it.</summary>
    public double On { get; init; } = 0.3;

    /// <summary>
    /// Changes the options of all nodes in its scenarios, if the workload needs special ones. Receives the drawn options, the names of all
    /// workloads of the scenario, and a random stream of its own.
    /// </summary>
    public Func<LutraNodeOptions, IReadOnlyCollection<string>, Random, LutraNodeOptions> Tune { get; init; } = (options, _, _) => options;
}
