using System.CommandLine;
using System.Text.Json;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Client.Retry;
using Lutra.Server.Rest.Users;

namespace Lutra.Cli.Commands.Users;

internal sealed class AuthExportCommand : ClientCommand
{
    private readonly Option<bool> hashes = new("--with-hashes") { Description = "Include password hashes, which another cluster needs" };

    public AuthExportCommand()
        : base("export", "Prints users, roles, issuers, bindings and quotas as YAML") => Add(hashes);

    public static ValueTask<AccountsReply> ReadAsync(LutraClient client, bool withHashes, CancellationToken cancellationToken) =>
        client.CallRestAsync(
            CallSafety.Read,
            (server, stop) => server.AskAsync(
                AccountRoutes.Path + (withHashes ? "?with_hashes" : ""), AccountsJson.Lenient.AccountsReply, reply => reply, stop),
            cancellationToken);

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var accounts = (await ReadAsync((LutraClient)client, parsed.GetValue(hashes), cancellationToken)).Accounts;
        if (writer.IsJson)
            ResultWriter.Json(JsonSerializer.SerializeToNode(accounts, AccountsJson.Lenient.AccountsBody)!);
        else
            await Console.Out.WriteAsync(AccessFile.ToYaml(accounts), CancellationToken.None);
        return ExitCode.Ok;
    }
}
