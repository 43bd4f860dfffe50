using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Users;

internal static class AuthCommand
{
    public static Command Create() => new("auth", "Turns authentication on and off, and applies an access file")
    {
        new NamesCommand("enable", "Turns authentication on. Requires a user root with the role root", [], static _ => new EnableAuth()),
        new NamesCommand("disable", "Turns authentication off: everyone may read and write everything", [], static _ => new DisableAuth()),
        new AuthStatusCommand(),
        new AuthApplyCommand(),
        new AuthExportCommand(),
    };
}

internal sealed class AuthStatusCommand() : ClientCommand("status", "Shows whether authentication is on")
{
    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var status = await client.Users.StatusAsync(cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonObject { ["enabled"] = status.IsEnabled, ["auth_revision"] = status.AuthRevision });
        else
            writer.Rows(["authentication", "auth revision"], [[status.IsEnabled ? "on" : "off", $"{status.AuthRevision}"]]);
        return ExitCode.Ok;
    }
}
