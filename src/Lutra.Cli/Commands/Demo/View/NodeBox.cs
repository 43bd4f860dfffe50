using Lutra.Cli.Screen;
using Lutra.Lab.World;
using Lutra.Raft;
using ToyNode = Lutra.Lab.World.Node;

namespace Lutra.Cli.Commands.Demo.View;

internal static class NodeBox
{
    public static void Draw(Grid grid, Area box, Cluster cluster, ToyNode node, bool isSelected)
    {
        var isCut = cluster.IsCutOff(node);
        var look = StyleOf(node);
        var frame = isCut ? new Style(Colour.Red) : node.IsLeader ? look : isSelected ? Style.Bold : Style.Faint;
        grid.Box(box.X, box.Y, box.Width, box.Height, frame, isBroken: isCut || !node.IsRunning);
        var label = isSelected ? $"▶{node.Number}◀" : $" {node.Number} ";
        grid.Write(box.X + 1, box.Y, label, isSelected ? new Style(Colour.Cyan, IsBold: true) : Style.Bold);
        var vote = node.Vote != 0 ? $" vote {node.Vote} " : "";
        grid.Write(box.X + box.Width - 1 - vote.Length, box.Y, vote, Style.Faint);

        var (margin, term) = box.Width > 20 ? (2, $"term {node.Term}") : (1, $"t{node.Term}");
        var inner = box.Width - (2 * margin);
        grid.Write(box.X + margin, box.Y + 1, inner - term.Length - 1, Name(node), look);
        grid.Write(box.X + box.Width - margin - term.Length, box.Y + 1, term, new Style(TermColour(node.Term), IsBold: true));
        if (box.Height > 4)
        {
            var log = node.IsRunning ? $"log {node.Log.Count}, committed {node.Commit}" : $"log {node.Log.Count}";
            var state = isCut ? "cut off" : node.IsRunning ? LeaderText(node) : "its disk keeps its log";
            grid.Write(box.X + 2, box.Y + 2, inner, log, Style.Plain);
            grid.Write(box.X + 2, box.Y + 3, inner, state, isCut ? frame : Style.Faint);
        }
        else if (isCut)
            grid.Write(box.X + 2, box.Y + 2, " cut ", frame);

        if (node.IsRunning && !node.IsLeader)
            Timer(grid, box, ToyNode.ElectionTicks, node.QuietTicks);
    }

    public static Colour TermColour(int term) => (term % 6) switch
    {
        0 => Colour.Red,
        1 => Colour.Cyan,
        2 => Colour.Yellow,
        3 => Colour.Magenta,
        4 => Colour.Green,
        _ => Colour.Blue,
    };

    public static Style StyleOf(ToyNode node) => !node.IsRunning ? new Style(Colour.Red) : node.Role switch
    {
        RoleName.Leader => new Style(Colour.Green, IsBold: true),
        RoleName.Candidate => new Style(Colour.Yellow, IsBold: true),
        RoleName.PreCandidate => new Style(Colour.Yellow),
        _ => Style.Plain,
    };

    public static string Name(ToyNode node) => !node.IsRunning ? "dead" : node.Role switch
    {
        RoleName.Leader => "LEADER",
        RoleName.PreCandidate => "asks",
        RoleName.Candidate => "Candidate",
        _ => "Follower",
    };

    private static string LeaderText(ToyNode node) =>
        node.IsLeader ? "leads" : node.Leader != 0 ? $"follows node {node.Leader}" : "knows no leader";

    /// <summary>The election timer at the lower edge. It fires at a random time in its second half, which is red.</summary>
    private static void Timer(Grid grid, Area box, int electionTicks, int quietTicks)
    {
        var cells = box.Width > 20 ? 16 : 6;
        var start = box.X + box.Width - 2 - cells;
        var filled = Math.Min(cells, ((cells * quietTicks) + (2 * electionTicks) - 1) / (2 * electionTicks));
        for (var at = 0; at < cells; at++)
            grid.Put(start + at, box.Y + box.Height - 1, at < filled ? '▰' : '▱', new Style(at >= cells / 2 ? Colour.Red : Colour.Grey));
    }
}
