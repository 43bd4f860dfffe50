using System.CommandLine;

namespace Lutra.Cli.Commands.Data;

internal static class DataCommand
{
    public static Command Create() => new("data", "Examines the data directories of stopped nodes")
    {
        new DataInspectCommand(),
    };
}
