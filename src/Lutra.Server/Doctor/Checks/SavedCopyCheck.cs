using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Reports;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds the files in which a follower has saved revisions that its source had lost.</summary>
internal static class SavedCopyCheck
{
    /// <param name="node">Has saved copies.</param>
    public static string TextOf(MemberReport node) => "The source was restored or replaced, and lost revisions that this cluster had. "
        + $"They are saved on {ClusterView.Nodes([node])} in {string.Join(", ", node.SavedCopies!)}.";

    public static IEnumerable<Finding> Of(ClusterView cluster) => cluster.Reports.Where(node => node.SavedCopies is [_, ..]).Select(node =>
        new Finding(
            "saved_copy", node.Name, FindingLevel.Warning, TextOf(node),
            "Each file is an etcd snapshot, and may be the only copy of those writes. Restore it with 'lutra snapshot restore' if you "
            + $"need them, then move or delete it. With {SavedCopies.CountMax} files the node does not copy such a source again.")
        {
            Over = $"No saved copy is left on {ClusterView.Nodes([node])}.",
        });
}
