using Lutra.Node.Api;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds the files in which a follower has saved revisions that its source had lost.</summary>
internal static class SavedCopyCheck
{
    /// <summary>Begins each of these findings.</summary>
    public const string Cause = "The source was restored or replaced, and lost revisions that this cluster had.";

    public static IEnumerable<Finding> Of(ClusterView cluster) => cluster.Reports.Where(node => node.SavedCopies is [_, ..]).Select(node =>
        new Finding(
            FindingLevel.Warning,
            $"{Cause} They are saved on {ClusterView.Nodes([node])} in {string.Join(", ", node.SavedCopies!)}.",
            "Each file is an etcd snapshot, and may be the only copy of those writes. Restore it with 'lutra snapshot restore' if you "
            + $"need them, then move or delete it. With {SavedCopies.CountMax} files the node does not copy such a source again.")
        {
            Over = $"No saved copy is left on {ClusterView.Nodes([node])}.",
        });
}
