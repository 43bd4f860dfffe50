using System.Collections.Immutable;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Audit;

namespace Lutra.Node.Api.Calls;

/// <summary>The users and roles of the cluster, as one caller may read and change them. Reads are linearizable.</summary>
internal sealed class CallerUsers(RequestPath path) : ILutraUsers
{
    // Access is checked before the password is hashed, which is expensive, and again when the change is applied.
    public ValueTask<AuthChangeResult> ChangeAsync(AuthChange change, CancellationToken cancellationToken = default) => path.RunAsync(
        RequestKind.Replicated(Access.Root),
        (host, caller) => change is DisableAuth && host.Users.State.IsEnabled && path.Node.Users.Demand is { } demand
            ? throw new LutraException(LutraError.InvalidArgument, demand.RefusalOfDisabling)
            : path.AuditAsync([AuditText.Of(change)], host.Users.ChangeAsync(change, caller, path.Client, cancellationToken)),
        cancellationToken);

    /// <param name="changes">Describes the command for the audit log.</param>
    public async ValueTask ReplaceAsync(ReplaceAccountsCommand command, IEnumerable<string> changes, CancellationToken cancellationToken)
    {
        await path.RunAsync(
            RequestKind.Replicated(Access.Root),
            (host, caller) => path.AuditAsync(
                changes.Select(static change => $"apply: {change}"), host.Users.ReplaceAsync(command, caller, cancellationToken)),
            cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<AuthState> AllAsync(bool revealsHashes, CancellationToken cancellationToken)
    {
        var auth = await CurrentAsync(cancellationToken).ConfigureAwait(false);
        Refusal.ThrowIf(auth.CheckRoot(path.Caller));
        if (revealsHashes)
            path.Audit("export the password hashes");
        return auth;
    }

    public async ValueTask<AuthStatus> StatusAsync(CancellationToken cancellationToken = default)
    {
        var auth = await CurrentAsync(cancellationToken).ConfigureAwait(false);
        return new AuthStatus(auth.IsEnabled, auth.Revision);
    }

    public async ValueTask<ImmutableArray<string>> UsersAsync(CancellationToken cancellationToken = default) =>
        [.. (await AllAsync(revealsHashes: false, cancellationToken).ConfigureAwait(false)).Users.Keys];

    public async ValueTask<UserDescription> UserAsync(string name, CancellationToken cancellationToken = default)
    {
        var auth = await CurrentAsync(cancellationToken).ConfigureAwait(false);
        Refusal.ThrowIf(auth.CheckLookAtUser(path.Caller, name));
        return auth.Users.TryGetValue(name, out var user)
            ? new UserDescription(user.Name, user.Roles)
            : throw new LutraException(LutraError.UserNotFound, $"User {name} does not exist.");
    }

    public async ValueTask<ImmutableArray<string>> RolesAsync(CancellationToken cancellationToken = default) =>
        [.. (await AllAsync(revealsHashes: false, cancellationToken).ConfigureAwait(false)).Roles.Keys];

    // The role root has all permissions, whatever was granted to it.
    public async ValueTask<RoleDescription> RoleAsync(string name, CancellationToken cancellationToken = default)
    {
        var auth = await CurrentAsync(cancellationToken).ConfigureAwait(false);
        Refusal.ThrowIf(auth.CheckLookAtRole(path.Caller, name));
        if (!auth.Roles.TryGetValue(name, out var role))
            throw new LutraException(LutraError.RoleNotFound, $"Role {name} does not exist.");
        return new RoleDescription(
            role.Name, name == AuthState.Root ? [new Permission(PermissionKind.ReadWrite, Permission.Everything)] : role.Permissions);
    }

    public ValueTask<string> LoginAsync(string name, string password, CancellationToken cancellationToken = default) =>
        path.Node.Host.Users.LoginAsync(name, password, path.Client, cancellationToken);

    private async ValueTask<AuthState> CurrentAsync(CancellationToken cancellationToken)
    {
        await path.UpToDateAsync(Access.ByHandler, cancellationToken).ConfigureAwait(false);
        return path.Node.Auth;
    }
}
