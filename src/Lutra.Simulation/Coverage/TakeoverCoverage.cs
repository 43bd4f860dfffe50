using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Standby.Takeover;

namespace Lutra.Simulation.Coverage;

/// <summary>A coverage point for each kind of crash in each phase of following, and for a crash at each step of a takeover.</summary>
internal static class TakeoverCoverage
{
    public const string OneNode = "one node", AllNodes = "all nodes", Source = "the source";

    private static readonly string[] steps =
    [
        nameof(TakeoverStep.Prepare), nameof(TakeoverStep.CatchUp), nameof(TakeoverStep.Raise), nameof(TakeoverStep.CopyRest),
        nameof(TakeoverStep.ListAlarms), nameof(TakeoverStep.TryWrite), nameof(PromoteCommand), nameof(GiveUpCommand),
        nameof(TakeoverStep.Disarm), nameof(ThawedCommand), nameof(TakeoverStep.ReadStatus),
    ];

    public static IReadOnlyList<NamedCoveragePoint> All { get; } =
    [
        .. new[] { OneNode, AllNodes, Source }.SelectMany(victim => Enum.GetValues<FollowPhase>().Select(phase => NameOf(victim, phase)))
            .Concat(steps.Select(NameOf))
            .Select(name => new NamedCoveragePoint(name, new Mark(MarkClass.Rare))),
    ];

    public static void Crashed(string victim, FollowPhase phase) => Hit(NameOf(victim, phase));

    public static void CrashedAt(TakeoverStep? step) =>
        Hit(NameOf((step is TakeoverStep.Propose propose ? propose.Command.GetType() : step?.GetType())?.Name));

    private static string NameOf(string victim, FollowPhase phase) => $"takeover: crash of {victim} in the phase {phase}";

    private static string NameOf(string? step) => $"takeover: crash at the step {step}";

    private static void Hit(string name) => All.FirstOrDefault(point => point.Name == name)?.Mark.Hit();
}
