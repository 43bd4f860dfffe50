using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Lutra.Raft;

namespace Lutra.Simulation.Coverage;

/// <summary>A coverage point with a readable name: "raft: check quorum steps down".</summary>
internal sealed record NamedCoveragePoint(string Name, Mark Mark);

/// <summary>All coverage points: the fields of each project's class <c>CoveragePoints</c>, and those of takeovers.</summary>
internal static class CoverageCatalogue
{
    /// <summary>Sorted by name.</summary>
    public static IReadOnlyList<NamedCoveragePoint> All { get; } =
    [
        .. PointsOf("raft", typeof(Raft.Coverage.CoveragePoints))
            .Concat(PointsOf("storage", typeof(Storage.CoveragePoints)))
            .Concat(PointsOf("keyspace", typeof(Keyspace.Model.KeyspaceCoverage)))
            .Concat(PointsOf("node", typeof(Node.Model.CoveragePoints)))
            .Concat(TakeoverCoverage.All)
            .OrderBy(point => point.Name, StringComparer.Ordinal),
    ];

    /// <summary>Turns counting on. Call it before the first run, because production code reads the switch only once.</summary>
    public static void TurnOn() => AppContext.SetSwitch(Mark.Switch, true);

    private static List<NamedCoveragePoint> PointsOf(string project, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicFields)] Type points)
    {
        // Not an iterator, because the trimmer must see where the fields of the annotated type are read.
        var named = new List<NamedCoveragePoint>();
        foreach (var field in points.GetFields(BindingFlags.Public | BindingFlags.Static))
            named.Add(new NamedCoveragePoint($"{project}: {Words(field.Name)}", (Mark)field.GetValue(null)!));
        return named;
    }

    private static string Words(string name)
    {
        var words = new StringBuilder();
        foreach (var character in name)
        {
            if (char.IsUpper(character) && words.Length > 0)
                words.Append(' ');
            words.Append(char.ToLowerInvariant(character));
        }

        return words.ToString();
    }
}
