using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Users;

/// <summary>Reads and replaces users, roles, issuers and bindings as one document.</summary>
internal static class AccountRoutes
{
    public const string Path = "/auth/accounts";

    public static RestRoute[] All =>
    [
        RestRoute.Get(Path, RequiredAccess.Root, GetAsync),
        RestRoute.Put(Path, RequiredAccess.Root, PutAsync) with { RefusesIdempotencyKey = true },
    ];

    private static async Task GetAsync(RestCall call)
    {
        var (withHashes, node) = (call.ParseQuery(["with_hashes"]).Flag("with_hashes"), call.Node);
        var state = await ((CallerUsers)node.Users).AllAsync(withHashes, call.Aborted);
        call.Http.Response.Headers.CacheControl = "no-store";
        call.Reply(new(state.Revision, node.Options.BcryptCost, AccountExport.Of(state, withHashes)), AccountsJson.Lenient.AccountsReply);
    }

    private static async Task PutAsync(RestCall call)
    {
        var (query, node) = (call.ParseQuery(["prune", "dry_run", "auth_revision"]), call.Node);
        var body = await JsonBody.ReadAsync(call, static (body, _) => body, AccountsJson.Strict.AccountsBody);
        var users = (CallerUsers)node.Users;
        var before = await users.AllAsync(revealsHashes: false, call.Aborted);
        var command = new AccountPlan(before, body, query.Flag("prune")).ToCommand();
        Refusal.ThrowIf(AccountReplacement.Check(before, command, out var after));
        RequireWayBack(after, node.Caller);

        var reply = AccountPreview.Of(before, after, body);
        command = command with { AuthRevision = (ulong)query.Number("auth_revision", absent: (long)before.Revision) };
        if (!query.Flag("dry_run") && reply.Changes.Length > 0)
        {
            Refusal.ThrowIf(AccountReplacement.CheckRevision(before, command));
            await users.ReplaceAsync(command, reply.Changes.Select(change => change.ToString()), call.Aborted);
            reply = reply with { Applied = true, AuthRevision = after.Revision };
        }

        call.Reply(reply, AccountsJson.Lenient.AppliedAccounts);
    }

    // There may be no certificate for root, and then the caller is the only one who is known to get in.
    private static void RequireWayBack(AuthState after, Caller caller)
    {
        if (after.IsEnabled && after.Users[AuthState.Root].PasswordHash.Length == 0 && !after.RolesOf(caller).Contains(AuthState.Root))
        {
            throw new LutraException(
                LutraError.AuthChangeRefused, "You would lose the role root, and user root has no password. Apply it as a root who stays.");
        }
    }
}
