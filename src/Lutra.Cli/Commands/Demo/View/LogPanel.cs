using System.Globalization;
using Lutra.Cli.Screen;
using Lutra.Lab.World;
using Lutra.Raft;
using ToyNode = Lutra.Lab.World.Node;

namespace Lutra.Cli.Commands.Demo.View;

/// <summary>
/// The logs of all nodes with their entries aligned by index. An entry shows its term, in brackets if the node knows that it is committed.
/// The store's contents follow below each log.
/// </summary>
internal static class LogPanel
{
    private const int LabelWidth = 4;

    public static void Draw(Grid grid, Area area, Cluster cluster)
    {
        var isWide = area.Width >= 64;
        var cellWidth = isWide ? 9 : 4;
        var columns = Math.Max(1, (area.Width - LabelWidth) / cellWidth);
        var longest = cluster.Nodes.Max(node => node.Log.Count);
        var first = Math.Max(1, longest - columns + 1);

        grid.Write(area.X, area.Y, first > 1 ? "log…" : "log", Style.Bold);
        for (var at = 0; at < columns && first + at <= longest; at++)
            grid.Write(area.X + LabelWidth + (at * cellWidth) + 1, area.Y, (first + at).ToString(CultureInfo.InvariantCulture), Style.Faint);
        if (longest == 0)
            grid.Write(area.X + LabelWidth, area.Y, area.Width - LabelWidth, "empty everywhere", Style.Faint);

        var rows = Math.Clamp((area.Height - 1) / cluster.Nodes.Count, 1, 4);
        for (var at = 0; at < cluster.Nodes.Count; at++)
        {
            var node = cluster.Nodes[at];
            var y = area.Y + 1 + (at * rows);
            var style = node.IsLeader || !node.IsRunning ? NodeBox.StyleOf(node) : Style.Bold;
            grid.Write(area.X, y, node.IsLeader ? $"{node.Number} ★" : $"{node.Number}", style);
            for (var index = first; index < first + columns && index <= node.Log.Count; index++)
                Draw(grid, area.X + LabelWidth + ((index - first) * cellWidth), y, node, node.Log[index - 1], isWide);
            if (rows > 1)
                grid.Write(area.X + LabelWidth, y + 1, area.Width - LabelWidth, Store(node), Style.Faint);
        }
    }

    private static void Draw(Grid grid, int x, int y, ToyNode node, Entry entry, bool isWide)
    {
        var isCommitted = (int)entry.Index.Value <= node.Commit;
        var style = new Style(NodeBox.TermColour((int)entry.Term.Value), IsBold: !isCommitted, IsSolid: isCommitted);
        var said = isWide ? $"{entry.Term.Value} {Said(entry)}".PadRight(6)[..6] : entry.Term.Value.ToString(CultureInfo.InvariantCulture).PadRight(1);
        grid.Write(x, y, isCommitted ? $"[{said}]" : $"({said})", style);
    }

    private static string Said(Entry entry) => entry.Kind == EntryKind.Command ? ToyNode.Describe(entry) : "noop";

    private static string Store(ToyNode node) =>
        !node.IsRunning ? "dead; its disk keeps the log"
        : node.Values() is { Count: > 0 } values ? $"holds {string.Join(' ', values.Select(each => $"{each.Key}={each.Value}"))}"
        : "holds nothing yet";
}
