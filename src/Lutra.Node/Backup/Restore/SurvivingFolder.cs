using Lutra.Raft;

namespace Lutra.Node.Backup.Restore;

/// <summary>A folder of a lost cluster.</summary>
/// <param name="Fault">Why it cannot be used, or null.</param>
internal sealed record SurvivingFolder(string Folder, string? Fault)
{
    public string Label { get; private init; } = "";

    public string Node { get; private init; } = "";

    public string Cluster { get; private init; } = "";

    /// <summary>The highest term that the node knew.</summary>
    public Term Term { get; private init; }

    /// <summary>The end of its log.</summary>
    public LogPosition Last { get; private init; }

    /// <summary>Entries up to here were committed. Later ones may have been.</summary>
    public LogPosition Committed { get; private init; }

    /// <summary>With the whole log applied.</summary>
    public Revision Revision { get; private init; }

    /// <inheritdoc cref="Revision"/>
    public long Keys { get; private init; }

    /// <summary>The members that the node knew, without those whose id it did not know.</summary>
    public IReadOnlyList<string> Members { get; private init; } = [];

    /// <inheritdoc cref="Survivor.IsRefusedCopy"/>
    internal bool IsRefusedCopy { get; private init; }

    internal static SurvivingFolder Of(string folder, Survivor survivor) => new(folder, null)
    {
        Label = survivor.Identity.Label.Text,
        Node = survivor.Identity.Node.ToString(),
        Cluster = survivor.Cluster.ToString(),
        Term = survivor.Term,
        Last = survivor.Last,
        Committed = survivor.Committed,
        Revision = survivor.Revision,
        Keys = survivor.Keys,
        IsRefusedCopy = survivor.IsRefusedCopy,
        Members = LabelsOf(survivor.Configuration),
    };

    internal static SurvivingFolder Of(Salvage salvage) => new(salvage.Folder, null)
    {
        Label = salvage.Identity.Label.Text,
        Node = salvage.Identity.Node.ToString(),
        Cluster = salvage.Cluster.ToString(),
        Term = salvage.Last.Term,
        Last = salvage.Last,
        Committed = salvage.Committed,
        Revision = salvage.State.Revision,
        Keys = salvage.State.Keys,
        Members = LabelsOf(salvage.Configuration),
    };

    private static string[] LabelsOf(Configuration configuration) =>
    [
        .. configuration.Members.Where(member => member.Label.Length > 0)
            .OrderBy(member => Model.Label.Parse(member.Label)).Select(member => member.Label),
    ];
}
