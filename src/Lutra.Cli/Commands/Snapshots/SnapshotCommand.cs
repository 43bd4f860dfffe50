using System.CommandLine;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Snapshots;

internal static class SnapshotCommand
{
    public static Command Create() => new("snapshot", "Saves the store to a file, and restores clusters from such files")
    {
        new SnapshotSaveCommand(),
        new SnapshotRestoreCommand(),
        new SnapshotInspectCommand(),
    };

    /// <summary>Named as in etcdctl.</summary>
    public static Option<bool> SkipHashCheck() => new(OptionTable.SkipHashCheck.Flag)
    {
        Description = OptionTable.SkipHashCheck.Help,
    };

    public static Argument<string> FileArgument(string description) => new("file") { Description = description };
}
