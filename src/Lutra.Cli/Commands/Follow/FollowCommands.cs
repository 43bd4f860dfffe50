using System.CommandLine;

namespace Lutra.Cli.Commands.Follow;

internal static class FollowCommands
{
    public static Command Create() => new("follow", "Compares a standby (serve --follow) with its source, and takes over from it")
    {
        new FollowStatusCommand(),
        new FollowCompareCommand(),
        new FollowTakeoverCommand(),
        new FollowAbortCommand(),
    };
}
