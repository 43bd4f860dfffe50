using Lutra.Cli.Screen;

namespace Lutra.Cli.Commands.Demo.View;

internal static class HelpBox
{
    private static readonly string[] Lines =
    [
        "1-9, arrows  choose a node         space  pause",
        "k  kill it   r  start it again     s  one step",
        "c  cut it off   h  connect it      + -  faster, slower",
        "x  split the network, or join it again",
        "p  a client writes (to the chosen node if it leads)",
        "t  expire its timer   l  make it the leader",
        "",
        "[filled] entries are committed, (others) are not yet.",
        "The bar in a box: time since the last heartbeat.",
        "",
        "Try: k on the leader, then p; x, then p on both sides;",
        "k on three of five: nothing can be committed any more.",
        "",
        "Press any key to continue.",
    ];

    public static void Draw(Grid grid)
    {
        var (width, height) = (Lines.Max(line => line.Length) + 4, Lines.Length + 2);
        var (x, y) = ((grid.Width - width) / 2, (grid.Height - height) / 2);
        grid.Box(x, y, width, height, new Style(Colour.Cyan, IsBold: true));
        for (var at = 0; at < Lines.Length; at++)
            grid.Write(x + 2, y + 1 + at, Lines[at], Style.Plain);
    }
}
