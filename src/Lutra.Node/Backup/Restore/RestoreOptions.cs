using Lutra.Node.Model.Options;

namespace Lutra.Node.Backup.Restore;

/// <summary>Settings for restoring a node.</summary>
internal sealed record RestoreOptions
{
    /// <summary>Contains one folder per node id. Option: --dir.</summary>
    public string Directory { get; init; } = "lutra-data";

    /// <summary>The node's id. Option: --id.</summary>
    public string Label { get; init; } = "1";

    /// <summary>The cluster name that all nodes share. Option: --cluster.</summary>
    public string ClusterName { get; init; } = "1";

    /// <summary>
    /// How far the revision jumps ahead: more than the old cluster wrote after the snapshot. 0 if it wrote nothing, which also keeps the
    /// history of an etcd snapshot. Must be the same on every node. Unless it is set, the new cluster takes its revision from the time of
    /// its creation, which is also above the revisions of earlier restores. Option: --revision-jump.
    /// </summary>
    public long? RevisionJump { get; init; }

    /// <summary>Accept an etcd file without a valid hash, such as a copy of a member's database. Option: --skip-hash-check.</summary>
    public bool SkipHashCheck { get; init; }

    /// <inheritdoc cref="LutraNodeOptions.Names"/>
    internal OptionNames Names { get; init; } = OptionNames.Embedded;

    /// <summary>One line for each invalid setting.</summary>
    public IReadOnlyList<string> Errors()
    {
        string?[] errors =
        [
            Directory.Length == 0 ? $"{Names[OptionTable.Dir]} is empty, but must name a directory." : null,
            Model.Label.TryParse(Label, out var fault) is null ? $"{Names[OptionTable.Id]} is '{Label}', but {fault}." : null,
            OptionTable.Cluster.ErrorOf(ClusterName, Names),
            RevisionJump is { } jump ? OptionTable.RevisionJump.ErrorOf(jump, Names) : null,
        ];
        return [.. errors.OfType<string>()];
    }
}
