using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using static Lutra.Keyspace.Model.AccountRules;

namespace Lutra.Keyspace.Commands;

/// <summary>Checks of auth commands that need no state.</summary>
internal static class AuthRules
{
    /// <summary>Null if the command is valid.</summary>
    public static Refusal? Check(AuthCommand command) => command switch
    {
        AddUserCommand { NoPassword: true, PasswordHash.Length: > 0 } => Invalid(
            "A user without a password must not have a password hash."),
        AddUserCommand { NoPassword: false } add when !IsHash(add.PasswordHash) => Invalid("The password hash is not a valid bcrypt hash."),
        AddUserCommand add => CheckName("user", add.Name),
        DeleteUserCommand delete => CheckName("user", delete.Name),
        SetPasswordCommand set when set.PasswordHash.Length > 0 && !IsHash(set.PasswordHash) =>
            Invalid("The password hash is not a valid bcrypt hash."),
        SetPasswordCommand set => CheckName("user", set.Name),
        GrantRoleCommand grant => CheckName("user", grant.User) ?? CheckName("role", grant.Role),
        RevokeRoleCommand revoke => CheckName("user", revoke.User) ?? CheckName("role", revoke.Role),
        AddRoleCommand add => CheckName("role", add.Name),
        DeleteRoleCommand delete => CheckName("role", delete.Name),
        GrantPermissionCommand grant => CheckName("role", grant.Role) ?? CheckPermission(grant.Permission),
        RevokePermissionCommand revoke => CheckName("role", revoke.Role) ?? CheckLengths(revoke.Range),
        GrantTokenCommand grant => CheckName("user", grant.User)
            ?? (grant.RandomPart.Length is >= 8 and <= 64 && grant.RandomPart.All(char.IsAsciiLetterOrDigit)
                ? null
                : Invalid("A token must consist of 8 to 64 letters and digits.")),
        ReplaceAccountsCommand replace => CheckAll(replace.Users, AccountRules.Check) ?? CheckAll(replace.Roles, AccountRules.Check)
            ?? CheckAll(replace.Issuers, IssuerRules.Check) ?? CheckAll(replace.Quotas, PrefixQuota.Check),
        EnableAuthCommand or DisableAuthCommand => null,
    };

    /// <summary>Whether the text is a valid name of a user or role.</summary>
    public static bool IsName(string name) => AccountRules.IsName(name);

    /// <summary>Whether the text is a bcrypt hash: <c>$2a$10$</c>, 22 letters of salt, 31 of hash.</summary>
    public static bool IsHash(string text) => AccountRules.IsHash(text);

    /// <summary>Like etcd: a range begins with a nonempty key and ends after it.</summary>
    public static Refusal? CheckPermission(Permission permission) => AccountRules.CheckPermission(permission);

    /// <summary>The order of a role's ranges: by key, then by the end as etcd writes it.</summary>
    public static int Compare(KeyRange left, KeyRange right) => AccountRules.Compare(left, right);

    private static Refusal? CheckAll<T>(ImmutableArray<(string Name, T? Account)> changes, Func<T, Refusal?> check)
        where T : class =>
        changes.DistinctBy(change => change.Name).Count() < changes.Length
            ? Invalid("A user, role, issuer or quota is given twice.")
            : changes.Select(change => change.Account).OfType<T>().Select(check).FirstOrDefault(refusal => refusal is not null);
}
