using System.Collections.Immutable;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Auth;

/// <summary>Computes and checks the state after a <see cref="ReplaceAccountsCommand"/>, for the applier and for previews.</summary>
internal static class AccountReplacement
{
    /// <summary>Null if the command can be applied.</summary>
    public static Refusal? Check(AuthState before, ReplaceAccountsCommand command, out AuthState after)
    {
        after = new AuthState(
            before.IsEnabled, before.Revision + (ulong)CountChanges(before, command),
            Replace(before.Users, command.Users), Replace(before.Roles, command.Roles), Replace(before.Issuers, command.Issuers),
            Replace(before.Quotas, command.Quotas));
        if (after is { Users.Count: > KeyspaceLimits.UsersMax } or { Roles.Count: > KeyspaceLimits.RolesMax }
            or { Issuers.Count: > KeyspaceLimits.IssuersMax } or { Quotas.Count: > KeyspaceLimits.QuotasMax })
        {
            return new Refusal(
                LutraError.TooLarge,
                $"The limits are {KeyspaceLimits.UsersMax} users, {KeyspaceLimits.RolesMax} roles, "
                + $"{KeyspaceLimits.IssuersMax} issuers and {KeyspaceLimits.QuotasMax} quotas.");
        }

        return CheckRevision(before, command) ?? CheckRoot(before, after) ?? CheckNames(after) ?? CheckOverlap(after);
    }

    public static Refusal? CheckRevision(AuthState before, ReplaceAccountsCommand command) => command.AuthRevision == before.Revision
        ? null
        : Refused("Users, roles, issuers or quotas changed meanwhile. Nothing was written; apply it again.");

    public static ImmutableSortedDictionary<string, T> Replace<T>(
        ImmutableSortedDictionary<string, T> accounts, ImmutableArray<(string Name, T? Account)> changes)
        where T : class =>
        changes.Aggregate(accounts, (all, change) => change.Account is { } one ? all.SetItem(change.Name, one) : all.Remove(change.Name));

    private static Refusal? CheckRoot(AuthState before, AuthState after)
    {
        if (!before.IsEnabled)
            return null;
        if (after.Users.GetValueOrDefault(AuthState.Root) is not { IsRoot: true } root)
            return Refused("User root must keep the role root while authentication is enabled.");
        return root.PasswordHash.Length == 0 && before.Users.GetValueOrDefault(AuthState.Root) is { PasswordHash.Length: > 0 }
            ? Refused("User root must keep a password while authentication is enabled.")
            : null;
    }

    private static Refusal? CheckNames(AuthState state)
    {
        Refusal? CheckRoles(string holder, ImmutableArray<string> roles) =>
            roles.FirstOrDefault(role => role != AuthState.Root && !state.Roles.ContainsKey(role)) is { } missing
                ? AccountRules.Invalid($"The role {missing} of {holder} would not exist.")
                : null;

        return state.Users.Values.Select(user => state.CheckLocalName(user.Name) ?? CheckRoles(user.Name, user.Roles))
            .Concat(state.Issuers.Values.SelectMany(issuer => issuer.Bindings).Select(binding => CheckRoles(binding.Value, binding.Roles)))
            .FirstOrDefault(refusal => refusal is not null);
    }

    // In the order of keys, a prefix is directly followed by those that it contains.
    private static Refusal? CheckOverlap(AuthState state) => state.Quotas.Keys.Zip(state.Quotas.Keys.Skip(1))
        .Where(pair => pair.Second.StartsWith(pair.First, StringComparison.Ordinal))
        .Select(pair => AccountRules.Invalid($"The quotas of {pair.First} and {pair.Second} would overlap. A key can have only one quota."))
        .FirstOrDefault();

    // At least as many as single commands would make. A standby cannot read passwords, and notices a new one only because the auth
    // revision has risen by more than the changes that it sees.
    private static int CountChanges(AuthState before, ReplaceAccountsCommand command)
    {
        var count = command.Issuers.Length + command.Quotas.Length;
        foreach (var (name, user) in command.Users)
        {
            var old = before.Users.GetValueOrDefault(name);
            count += (old?.PasswordHash, old?.NoPassword) == (user?.PasswordHash, user?.NoPassword) ? 0 : 1;
            count += Differing(old?.Roles ?? [], user?.Roles ?? []);
        }

        foreach (var (name, role) in command.Roles)
        {
            var old = before.Roles.GetValueOrDefault(name);
            count += (old is null || role is null ? 1 : 0) + Differing(old?.Permissions ?? [], role?.Permissions ?? []);
        }

        return count;
    }

    private static int Differing<T>(ImmutableArray<T> left, ImmutableArray<T> right) =>
        left.Except(right).Count() + right.Except(left).Count();

    private static Refusal Refused(string message) => new(LutraError.AuthChangeRefused, message);
}
