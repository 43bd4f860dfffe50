using System.CommandLine;
using System.Text.Json;
using Lutra.Cli.Client;
using Lutra.Cli.Documents;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Client.Rest;
using Lutra.Client.Retry;
using Lutra.Node.Api.Handlers;
using Lutra.Server.Rest.Users;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Users;

internal sealed class AuthApplyCommand : ClientCommand
{
    private readonly Argument<string> file = new("file") { Description = "A YAML or JSON file; - is standard input" };
    private readonly Option<bool> prune = new("--prune")
    {
        Description = "Also delete the accounts, bindings and quotas that the file lacks, except root. With =false: keep them",
    };

    private readonly Confirmation confirmation = new("Show the whole difference");

    public AuthApplyCommand()
        : base("apply", "Makes users, roles, issuers, bindings and quotas match a file")
    {
        Add(file);
        Add(prune);
        confirmation.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var (path, remote) = (parsed.GetRequiredValue(file), (LutraClient)client);
        var accounts = await AccessFile.ReadAsync(path, cancellationToken);
        await HashPasswordsAsync(remote, accounts.Users ?? [], Path.GetDirectoryName(Path.GetFullPath(path))!, cancellationToken);
        var plan = await PutAsync(CallSafety.Read, "dry_run");

        // Nothing is shortened, because that could hide a permission.
        var text = writer.IsJson ? Console.Error : Console.Out;
        ChangePreview.Write(text, plan.Changes.Select(PreviewOf), plan.Unchanged, isWhole: true);
        if (parsed.GetResult(prune) is not { Implicit: false } && Array.FindAll(plan.Kept, HasList) is [_, ..] unlisted)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"The file's lists lack {SettingNames.QuoteFirst(unlisted)}. Nothing was changed. To delete everything that the "
                + "file lacks, add --prune. To keep it, with the access that it gives, add --prune=false.");
        }

        if (plan.Kept is [var first, .. var rest])
        {
            var more = rest.Length > 0 ? $" and {rest.Length} more" : "";
            ErrorOutput.Note($"not in the file, and deleted only with --prune: {ResultWriter.Text(first)}{more}.");
        }

        foreach (var warning in plan.Warnings ?? [])
            ErrorOutput.Warn(ResultWriter.Text(warning));
        if (plan.Changes.Length > 0 && !confirmation.IsDryRun(parsed))
        {
            if (!await confirmation.GetAsync(parsed, $"Apply {Plural.Of(plan.Changes.Length, "change")}?", cancellationToken))
                return ExitCode.Error;
            try
            {
                plan = await PutAsync(CallSafety.WriteOnce, $"auth_revision={plan.AuthRevision}");
            }
            catch (LutraException overtaken) when (overtaken.Error == LutraError.AuthChangeRefused)
            {
                ErrorOutput.Write(overtaken.Message);
                return ExitCode.CompareFailed;
            }

            await text.WriteLineAsync($"Applied as auth revision {plan.AuthRevision}.", CancellationToken.None);
        }

        if (writer.IsJson)
            ResultWriter.Json(JsonSerializer.SerializeToNode(plan, AccountsJson.Lenient.AppliedAccounts)!);
        return ExitCode.Ok;

        // A quota gives no access.
        bool HasList(string kept) => kept.Split(' ')[0] switch
        {
            "user" => accounts.Users is not null,
            "role" => accounts.Roles is not null,
            "issuer" => accounts.Issuers is not null,
            "binding" => accounts.Bindings is not null,
            _ => false,
        };

        ValueTask<AppliedAccounts> PutAsync(CallSafety safety, string query) => remote.CallRestAsync(
            safety,
            (server, stop) => server.ChangeAsync(
                HttpMethod.Put, $"{AccountRoutes.Path}?{query}{(parsed.GetValue(prune) ? "&prune" : "")}",
                RestEndpoint.Json(accounts, AccountsJson.Lenient.AccountsBody), AccountsJson.Lenient.AppliedAccounts, reply => reply, stop),
            cancellationToken);
    }

    // On the server, many passwords would take longer than a request may.
    private static async Task HashPasswordsAsync(LutraClient client, UserEntry[] users, string folder, CancellationToken cancellationToken)
    {
        if (users.All(user => user.PasswordFile is null))
            return;
        var stored = await AuthExportCommand.ReadAsync(client, withHashes: true, cancellationToken);
        var hashes = (stored.Accounts.Users ?? []).ToDictionary(user => user.Name, user => user.PasswordHash);
        await Parallel.ForAsync(0, users.Length, cancellationToken, async (at, stop) =>
        {
            if (users[at] is not { PasswordFile: { } name } user)
                return;
            if (user.PasswordHash is not null)
                throw Invalid(user, "give password_file or password_hash, not both");
            var password = (await DocumentFile.ReadTextAsync(Path.Combine(folder, name), stop)).TrimEnd('\r', '\n');
            if (System.Text.Encoding.UTF8.GetByteCount(password) is 0 or > PasswordHashing.PasswordBytesMax)
                throw Invalid(user, $"the password must have 1 to {PasswordHashing.PasswordBytesMax} bytes");
            var hash = PasswordHashing.KeepOrHash(password, hashes.GetValueOrDefault(user.Name), stored.BcryptCost);
            users[at] = user with { PasswordFile = null, PasswordHash = hash };
        });

        static LutraException Invalid(UserEntry user, string fault) =>
            new(LutraError.InvalidArgument, $"User {ResultWriter.Text(user.Name)}: {fault}.");
    }

    private static PreviewedChange PreviewOf(AccountChange change) => new(
        PreviewedChange.SignOf(change.Before, change.After), ResultWriter.Text(change.Name),
        () => (TextOf(change.Before), TextOf(change.After)));

    private static string? TextOf(string? value) => value is null ? null : ResultWriter.Text(value);
}
