using System.CommandLine;
using System.Runtime.InteropServices;

namespace Lutra.Cli.Commands.Status;

internal static class VersionCommand
{
    public static Command Create()
    {
        var command = new Command("version", "Shows the version");
        command.SetAction(_ => Console.Out.WriteLine($"lutra {LutraVersion.Text} ({RuntimeInformation.FrameworkDescription}, {RuntimeInformation.RuntimeIdentifier})"));
        return command;
    }
}
