using System.Collections.Concurrent;
using System.Collections.Immutable;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Auth;

/// <summary>Users, roles, and whether authentication is enabled. Immutable.</summary>
public sealed class AuthState
{
    /// <summary>The role that allows everything, and the user that must have it.</summary>
    public const string Root = AccountRules.Root;

    public static readonly AuthState Initial = new(
        false, 1, ImmutableSortedDictionary.Create<string, UserAccount>(NameOrder.Instance), ImmutableSortedDictionary.Create<string, RoleAccount>(NameOrder.Instance));

    // The combined permissions of each user's roles, computed on first use.
    private readonly ConcurrentDictionary<string, (KeyPermissions Read, KeyPermissions Write)> rights = new(StringComparer.Ordinal);

    internal AuthState(
        bool isEnabled, ulong revision, ImmutableSortedDictionary<string, UserAccount> users, ImmutableSortedDictionary<string, RoleAccount> roles) =>
        (IsEnabled, Revision, Users, Roles) = (isEnabled, revision, users, roles);

    /// <summary>Whether authentication is enabled.</summary>
    public bool IsEnabled { get; }

    /// <summary>Incremented by every change of users and roles; begins at 1.</summary>
    public ulong Revision { get; }

    /// <summary>By name, sorted by <see cref="NameOrder"/>.</summary>
    public ImmutableSortedDictionary<string, UserAccount> Users { get; }

    /// <summary>By name, sorted by <see cref="NameOrder"/>.</summary>
    public ImmutableSortedDictionary<string, RoleAccount> Roles { get; }

    /// <summary>
    /// Creates a state from another cluster's users and roles, and sorts them. Throws <see cref="FormatException"/> if they are invalid.
    /// </summary>
    public static AuthState Create(bool isEnabled, ulong revision, IEnumerable<UserAccount> users, IEnumerable<RoleAccount> roles)
    {
        var state = new AuthState(
            isEnabled,
            Math.Max(revision, 1),
            users.ToImmutableSortedDictionary(user => user.Name, user => user with { Roles = [.. user.Roles.Distinct().Order(NameOrder.Instance)] }, NameOrder.Instance),
            roles.ToImmutableSortedDictionary(role => role.Name, Ordered, NameOrder.Instance));
        foreach (var user in state.Users.Values)
        {
            if (!AuthRules.IsName(user.Name) || (user.PasswordHash.Length > 0 && !AuthRules.IsHash(user.PasswordHash))
                || user.Roles.Length > KeyspaceLimits.RolesOfUserMax || !user.Roles.All(AuthRules.IsName))
                throw new FormatException($"user {user.Name} is invalid");
        }

        foreach (var role in state.Roles.Values)
        {
            if (!AuthRules.IsName(role.Name) || role.Permissions.Length > KeyspaceLimits.PermissionsOfRoleMax
                || role.Permissions.Any(permission => AuthRules.CheckPermission(permission) is not null))
                throw new FormatException($"role {role.Name} is invalid");
        }

        return state.Users.Count <= KeyspaceLimits.UsersMax && state.Roles.Count <= KeyspaceLimits.RolesMax
            ? state
            : throw new FormatException($"there are {state.Users.Count} users and {state.Roles.Count} roles; the limits are {KeyspaceLimits.UsersMax} and {KeyspaceLimits.RolesMax}");
    }

    /// <summary>Null if <paramref name="caller"/> is authenticated, or authentication is disabled.</summary>
    public Refusal? CheckUser(in Caller caller)
    {
        if (!IsEnabled || caller.Kind == CallerKind.Inside)
            return null;
        if (caller.Kind == CallerKind.Nobody)
            return new Refusal(LutraError.UserRequired, "Authentication is enabled, but the request has no credentials.");
        if (HasPassword(caller.Name!, caller.AuthRevision))
            return null;
        if (caller.AuthRevision < Revision || PasswordStamp.Is(caller.AuthRevision))
            return new Refusal(LutraError.AuthRevisionOld, "Users or roles were changed since this user logged in. Nothing was changed: log in again.");
        return Users.ContainsKey(caller.Name!) ? null : Denied("The authenticated user no longer exists.");
    }

    /// <summary>Null if <paramref name="caller"/> may do everything.</summary>
    public Refusal? CheckRoot(in Caller caller) =>
        CheckUser(caller) ?? (MayAll(caller) ? null : Denied("Permission denied: this operation requires the role root."));

    /// <summary>Null if <paramref name="caller"/> may read every key of the range.</summary>
    public Refusal? CheckRead(in Caller caller, KeyRange range) =>
        CheckUser(caller) ?? (MayAll(caller) || RightsOf(caller.Name!).Read.Cover(range) ? null : Denied("This user may not read these keys."));

    /// <summary>Null if <paramref name="caller"/> may write every key of the range.</summary>
    public Refusal? CheckWrite(in Caller caller, KeyRange range) =>
        CheckUser(caller) ?? (MayAll(caller) || RightsOf(caller.Name!).Write.Cover(range) ? null : Denied("This user may not write these keys."));

    /// <summary>Null if <paramref name="caller"/> is the user <paramref name="name"/> or root.</summary>
    public Refusal? CheckLookAtUser(in Caller caller, string name) =>
        caller is { Kind: CallerKind.User } && caller.Name == name ? CheckUser(caller) : CheckRoot(caller);

    /// <summary>Null if <paramref name="caller"/> has the role <paramref name="name"/> or is root.</summary>
    public Refusal? CheckLookAtRole(in Caller caller, string name) =>
        caller is { Kind: CallerKind.User } && Users.TryGetValue(caller.Name!, out var user) && user.Has(name) ? CheckUser(caller) : CheckRoot(caller);

    /// <summary>
    /// Null if <paramref name="caller"/> may write every key of a lease. It looks at one key for each permitted range, however many
    /// the lease has.
    /// </summary>
    internal Refusal? CheckLeaseKeys(in Caller caller, TableView view, long lease)
    {
        var refusal = CheckUser(caller);
        if (refusal is not null || MayAll(caller))
            return refusal;
        var permitted = RightsOf(caller.Name!).Write;
        for (ReadOnlyMemory<byte> from = default; LeaseReader.KeysOf(view, lease, from).FirstOrDefault() is { } key;)
        {
            if (!permitted.TryFindEnd(key, out from))
                return CheckWrite(caller, KeyRange.Single(key));
            if (from.IsEmpty)
                break;
        }

        return null;
    }

    /// <summary>Whether <paramref name="stamp"/> is the <see cref="PasswordStamp"/> that the user has now.</summary>
    internal bool HasPassword(string name, ulong stamp) => PasswordStamp.Is(stamp) && Users.TryGetValue(name, out var user) && PasswordStamp.Of(user) == stamp;

    /// <summary>Whether an authenticated caller needs no permissions.</summary>
    internal bool MayAll(in Caller caller) => !IsEnabled || caller.Kind == CallerKind.Inside || Users[caller.Name!].IsRoot;

    internal AuthState With(ImmutableSortedDictionary<string, UserAccount> users) => new(IsEnabled, Revision + 1, users, Roles);

    internal AuthState With(ImmutableSortedDictionary<string, RoleAccount> roles) => new(IsEnabled, Revision + 1, Users, roles);

    private (KeyPermissions Read, KeyPermissions Write) RightsOf(string user) => rights.GetOrAdd(user, static (name, state) => state.MergeRights(name), this);

    private (KeyPermissions Read, KeyPermissions Write) MergeRights(string user)
    {
        var permissions = new List<Permission>();
        foreach (var name in Users[user].Roles)
        {
            if (Roles.TryGetValue(name, out var role))
                permissions.AddRange(role.Permissions);
        }

        return (
            KeyPermissions.Of(permissions.Where(one => one.Kind != PermissionKind.Write).Select(one => one.Range)),
            KeyPermissions.Of(permissions.Where(one => one.Kind != PermissionKind.Read).Select(one => one.Range)));
    }

    private static RoleAccount Ordered(RoleAccount role) => role with
    {
        Permissions = [.. role.Permissions.Order(Comparer<Permission>.Create((left, right) => AuthRules.Compare(left.Range, right.Range)))],
    };

    private static Refusal Denied(string message) => new(LutraError.Denied, message);
}
