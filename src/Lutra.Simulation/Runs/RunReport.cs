using Lutra.Raft;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs;

/// <summary>The result of a run.</summary>
/// <param name="Violation">The violation; null if everything held.</param>
/// <param name="Virtual">The virtual time that passed.</param>
/// <param name="Fingerprint">A hash of all disks at the end, of the faults, and of the number of events. Equal for two runs of one
/// seed.</param>
/// <param name="Timeline">The faults and what happened then, in order.</param>
/// <param name="LogLines">The log lines of all nodes, in the order of each node.</param>
/// <param name="Coverage">The coverage points that were hit; empty unless the process counts them.</param>
internal sealed record RunReport(
    Scenario Scenario, string? Violation, long RequestsDone, long RequestsUnknown, TimeSpan Virtual, ulong Fingerprint, IReadOnlyList<TimelineEntry> Timeline,
    IReadOnlyList<TimelineEntry> LogLines, MarkSheet Coverage)
{
    /// <summary>The number of checked histories.</summary>
    public long Histories { get; init; }

    /// <summary>The number of histories that the checker could not decide in time. They do not count as a success.</summary>
    public long Undecided { get; init; }
}
