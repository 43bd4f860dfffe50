using System.Collections.Immutable;

namespace Lutra.Keyspace.Model;

/// <param name="PasswordHash">A bcrypt hash, like in etcd; empty if there is none.</param>
/// <param name="NoPassword">The user cannot log in with a password.</param>
/// <param name="Roles">Sorted by <see cref="NameOrder"/>. May contain <c>root</c> although no such role was added.</param>
internal sealed record UserAccount(string Name, string PasswordHash, bool NoPassword, ImmutableArray<string> Roles)
{
    /// <summary>How many of its sessions were signed out. It never decreases while the user exists.</summary>
    public ulong SignOuts { get; init; }

    public bool IsRoot => Has(AccountRules.Root);

    public bool Has(string role) => Roles.BinarySearch(role, NameOrder.Instance) >= 0;

    /// <summary>Omits the password hash.</summary>
    public override string ToString() => Name;
}

/// <param name="Permissions">Sorted by key, then by end (a single key first, the end of the store as one zero byte); no range
/// twice.</param>
internal sealed record RoleAccount(string Name, ImmutableArray<Permission> Permissions);
