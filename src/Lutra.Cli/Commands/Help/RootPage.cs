using System.CommandLine;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Help;

/// <summary>The page of <c>lutra --help</c>: all commands by topic.</summary>
internal static class RootPage
{
    private const int Left = 14;

    private static readonly string About =
        $"Lutra {LutraVersion.Text}, a distributed key-value store. Writes are replicated to a majority of the nodes before they are acknowledged.";

    private const string Where =
        "Commands connect to --endpoints host:port,host:port (also --server, -s), or LUTRA_ENDPOINTS, or localhost:2379. They print tables on a terminal and plain "
        + "lines in a pipe; -o json prints JSON.";

    private static readonly (string Heading, string[] Commands)[] Groups =
    [
        ("Start:", ["dev", "demo", "serve", "init"]),
        ("Keys:", ["put", "get", "del", "keys", "search", "cp", "mv", "edit", "apply", "secret", "txn", "compact", "lease", "shell"]),
        ("Programs:", ["lock", "run", "rollout", "watch"]),
        ("History:", ["history", "diff", "undo", "revert"]),
        ("Cluster:", ["status", "doctor", "alarm", "top", "du", "clients", "leader", "member", "follow"]),
        ("Users:", ["auth", "user", "role"]),
        ("Files:", ["export", "import", "backup", "snapshot", "recover", "data"]),
    ];

    public static IEnumerable<string> Lines(RootCommand root, int width)
    {
        foreach (var line in TextLayout.Wrap(About, width))
            yield return line;
        yield return "";
        yield return "Usage: lutra <command> [options]";
        yield return "       lutra <command> --help    options and examples of a command";

        var shown = root.Subcommands.Where(command => !command.Hidden).ToDictionary(command => command.Name);
        var others = shown.Keys.Except(Groups.SelectMany(group => group.Commands)).ToArray();
        foreach (var (heading, commands) in Groups.Append(("More:", others)))
        {
            yield return "";
            yield return heading;
            foreach (var name in commands)
            {
                foreach (var line in TextLayout.Pair(name, shown[name].Description ?? "", Left, width))
                    yield return line;
            }
        }

        yield return "";
        foreach (var line in TextLayout.Wrap(Where, width))
            yield return line;
        yield return "";
        yield return "Exit codes:";
        yield return "  0  done                              4  a compare of a transaction failed";
        yield return "  1  other errors                      5  not done: no leader or no server";
        yield return "  2  invalid command line              6  permission denied";
        yield return "  3  no such key, member or user       7  unknown: it may have been applied";
        yield return "";
        yield return "Examples:";
        yield return "  lutra dev                # three nodes and a shell: put name otter, kill 1 ...";
        yield return "  lutra demo election      # watch five nodes elect a leader";
        yield return "  lutra put name otter     # write a key to the server at localhost:2379";
    }
}
