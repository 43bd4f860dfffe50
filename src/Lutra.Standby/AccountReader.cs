using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;

namespace Lutra.Standby;

/// <summary>
/// Reads users and roles without a snapshot. Each change adds one to the auth revision, so if the visible changes account for all of its
/// increase, no password has changed.
/// </summary>
internal static class AccountReader
{
    // Each account costs an entry in the source's log.
    private const int AccountsMax = 1000;

    /// <summary>Null if only a snapshot can tell.</summary>
    /// <param name="status">Null if the source does not reveal it.</param>
    public static async Task<AuthState?> TryReadAsync(
        SourceMember member, AuthState ours, (bool IsEnabled, ulong Revision)? status, CancellationToken stop)
    {
        var userNames = await member.ReadAccountsAsync((all, token) => all.UsersAsync(token), stop);
        var roleNames = await member.ReadAccountsAsync((all, token) => all.RolesAsync(token), stop);
        if (userNames.Length + roleNames.Length > AccountsMax || userNames.Any(name => status is null || !ours.Users.ContainsKey(name)))
            return null;
        var (users, roles) = (new List<UserAccount>(), new List<RoleAccount>());
        foreach (var name in userNames)
        {
            var user = await member.ReadAccountsAsync((all, token) => all.UserAsync(name, token), stop);
            users.Add(ours.Users[name] with { Roles = user.Roles });
        }

        // For the role root, etcd reports a permission that it does not store.
        foreach (var name in roleNames)
        {
            roles.Add(name == AuthState.Root
                ? ours.Roles.GetValueOrDefault(name) ?? new(name, [])
                : new(name, (await member.ReadAccountsAsync((all, token) => all.RoleAsync(name, token), stop)).Permissions));
        }

        try
        {
            var theirs = AuthState.Create(status?.IsEnabled ?? false, status?.Revision ?? ours.Revision, users, roles);
            return users.Count == 0 || KeepsPasswords(ours, theirs) ? theirs : null;
        }
        catch (FormatException)
        {
            // The reader of snapshots decides what to do with an account that Lutra would not create.
            return null;
        }
    }

    /// <param name="after">It has no new user.</param>
    public static bool KeepsPasswords(AuthState before, AuthState after)
    {
        var deleted = before.Roles.Keys.Except(after.Roles.Keys).ToArray();
        var changes = deleted.Length + after.Roles.Keys.Except(before.Roles.Keys).Count() + before.Users.Count - after.Users.Count;
        var revocations = 0;
        foreach (var (name, role) in after.Roles)
        {
            var old = before.Roles.GetValueOrDefault(name)?.Permissions ?? [];
            changes += role.Permissions.Except(old).Count();
            revocations += old.Select(one => one.Range).Except(role.Permissions.Select(one => one.Range)).Count();
        }

        foreach (var (name, user) in after.Users)
        {
            changes += user.Roles.Except(before.Users[name].Roles).Count();
            revocations += before.Users[name].Roles.Except(user.Roles).Except(deleted).Count();
        }

        // Two revocations look like an account that was deleted and added again.
        return revocations < 2 && after.Revision == before.Revision + (ulong)(changes + revocations);
    }
}
