using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Auth;

/// <summary>Users, roles, issuers, quotas, and whether authentication is enabled. Immutable.</summary>
internal sealed class AuthState
{
    /// <summary>The role that allows everything, and the user that must have it.</summary>
    public const string Root = AccountRules.Root;

    private const int CachedIdentitiesMax = 10_000;

    public static readonly AuthState Initial = new(false, 1, None<UserAccount>(), None<RoleAccount>(), None<Issuer>(), None<PrefixQuota>());

    // It outlasts the states, so a change of accounts costs nothing for the roles that it leaves alone.
    private static readonly ConditionalWeakTable<RoleAccount, RoleKeys> KeysOfRoles = [];

    // Both are computed on first use.
    private readonly ConcurrentDictionary<string, Rights> userRights = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<ExternalIdentity, Rights> externalRights = new();

    internal AuthState(
        bool isEnabled, ulong revision, ImmutableSortedDictionary<string, UserAccount> users,
        ImmutableSortedDictionary<string, RoleAccount> roles, ImmutableSortedDictionary<string, Issuer> issuers,
        ImmutableSortedDictionary<string, PrefixQuota> quotas) =>
        (IsEnabled, Revision, Users, Roles, Issuers, Quotas) = (isEnabled, revision, users, roles, issuers, quotas);

    /// <summary>Whether authentication is enabled.</summary>
    public bool IsEnabled { get; }

    /// <summary>Incremented by every change of users and roles; begins at 1.</summary>
    public ulong Revision { get; }

    /// <summary>By name, sorted by <see cref="NameOrder"/>.</summary>
    public ImmutableSortedDictionary<string, UserAccount> Users { get; }

    /// <summary>By name, sorted by <see cref="NameOrder"/>.</summary>
    public ImmutableSortedDictionary<string, RoleAccount> Roles { get; }

    internal ImmutableSortedDictionary<string, Issuer> Issuers { get; }

    /// <summary>By prefix, in the order of keys. They do not overlap, and also hold while authentication is disabled.</summary>
    internal ImmutableSortedDictionary<string, PrefixQuota> Quotas { get; }

    /// <summary>
    /// Creates a state from another cluster's users and roles, and sorts them. Throws <see cref="FormatException"/> if they are invalid.
    /// </summary>
    public static AuthState Create(bool isEnabled, ulong revision, IEnumerable<UserAccount> users, IEnumerable<RoleAccount> roles)
    {
        var state = new AuthState(
            isEnabled,
            Math.Max(revision, 1),
            users.ToImmutableSortedDictionary(user => user.Name, user => user with { Roles = [.. user.Roles.Distinct().Order(NameOrder.Instance)] }, NameOrder.Instance),
            roles.ToImmutableSortedDictionary(role => role.Name, Ordered, NameOrder.Instance),
            None<Issuer>(),
            None<PrefixQuota>());
        if (state.Users.Values.FirstOrDefault(user => AccountRules.Check(user) is not null) is { } invalidUser)
            throw new FormatException($"user {invalidUser.Name} is invalid");
        if (state.Roles.Values.FirstOrDefault(role => AccountRules.Check(role) is not null) is { } invalidRole)
            throw new FormatException($"role {invalidRole.Name} is invalid");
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

        // A public issuer gives tokens to anyone, so a valid token alone does not even allow leases.
        if (caller.Kind == CallerKind.External)
            return RolesOf(caller).IsEmpty ? Denied($"No binding gives a role to {caller.Name}.") : null;
        if (HasPassword(caller.Name!, caller.AuthRevision))
            return null;
        if (caller.AuthRevision < Revision || PasswordStamp.Is(caller.AuthRevision))
            return new Refusal(LutraError.AuthRevisionOld, "Users or roles were changed since this user logged in. Nothing was changed: log in again.");
        return Users.ContainsKey(caller.Name!) ? null : Denied(
            $"There is no user {caller.Name}. If that is the common name of a client certificate, add the user, or log in as another.");
    }

    /// <summary>Null if <paramref name="caller"/> may do everything.</summary>
    public Refusal? CheckRoot(in Caller caller) =>
        CheckUser(caller) ?? (MayAll(caller) ? null : Denied("Permission denied: this operation requires the role root."));

    /// <summary>Null if <paramref name="caller"/> may read every key of the range.</summary>
    public Refusal? CheckRead(in Caller caller, KeyRange range) =>
        CheckUser(caller) ?? (MayAll(caller) || RightsOf(caller).Read.Cover(range) ? null : Denied("This user may not read these keys."));

    /// <summary>Null if <paramref name="caller"/> may write every key of the range.</summary>
    public Refusal? CheckWrite(in Caller caller, KeyRange range) =>
        CheckUser(caller) ?? (MayAll(caller) || RightsOf(caller).Write.Cover(range) ? null : Denied("This user may not write these keys."));

    /// <summary>Null if <paramref name="caller"/> is the user <paramref name="name"/> or root.</summary>
    public Refusal? CheckLookAtUser(in Caller caller, string name) =>
        caller is { Kind: CallerKind.User } && caller.Name == name ? CheckUser(caller) : CheckRoot(caller);

    /// <summary>Null if <paramref name="caller"/> has the role <paramref name="name"/> or is root.</summary>
    public Refusal? CheckLookAtRole(in Caller caller, string name) =>
        RolesOf(caller).Contains(name) ? CheckUser(caller) : CheckRoot(caller);

    /// <summary>
    /// Null if <paramref name="caller"/> may write every key of a lease. It looks at one key for each permitted range, however many
    /// the lease has.
    /// </summary>
    internal Refusal? CheckLeaseKeys(in Caller caller, TableView view, long lease)
    {
        var refusal = CheckUser(caller);
        if (refusal is not null || MayAll(caller))
            return refusal;
        var permitted = RightsOf(caller).Write;
        for (ReadOnlyMemory<byte> from = default; LeaseReader.KeysOf(view, lease, from).FirstOrDefault() is { } key;)
        {
            if (!permitted.TryFindEnd(key, out from))
                return CheckWrite(caller, KeyRange.Single(key));
            if (from.IsEmpty)
                break;
        }

        return null;
    }

    /// <summary>Whether <paramref name="stamp"/> is a <see cref="PasswordStamp"/> of the password that the user has now.</summary>
    internal bool HasPassword(string name, ulong stamp) =>
        Users.TryGetValue(name, out var user) && PasswordStamp.HasPasswordOf(stamp, user);

    /// <summary>
    /// Refuses a command that was authenticated before its user's last sign-out. The member that received it may not have known of that,
    /// and checks the credentials again. Reads and streams are not concerned.
    /// </summary>
    internal Refusal? CheckSignOuts(in Caller caller) =>
        IsEnabled && caller.Kind == CallerKind.User && Users.TryGetValue(caller.Name!, out var user) && user.SignOuts > 0
        && PasswordStamp.Is(caller.AuthRevision) && caller.AuthRevision != PasswordStamp.Of(user)
            ? new Refusal(LutraError.AuthRevisionOld, "A session of this user was signed out meanwhile. Nothing was changed: try again.")
            : null;

    /// <summary>The parts of a range that an authenticated caller may read, in order.</summary>
    internal IReadOnlyList<KeyRange> ReadableWithin(in Caller caller, KeyRange range) =>
        MayAll(caller) ? [range] : RightsOf(caller).Read.Within(range);

    /// <summary>Whether an authenticated caller needs no permissions.</summary>
    internal bool MayAll(in Caller caller) => !IsEnabled || caller.Kind == CallerKind.Inside || RightsOf(caller).IsRoot;

    /// <summary>Sorted by <see cref="NameOrder"/>; empty for an unknown caller.</summary>
    internal ImmutableArray<string> RolesOf(in Caller caller) => caller switch
    {
        { Identity: not null } => RightsOf(caller).Roles,
        { Kind: CallerKind.User } when Users.TryGetValue(caller.Name!, out var user) => user.Roles,
        _ => [],
    };

    /// <summary>The caller as the log stores it: a token may list hundreds of groups that no binding names.</summary>
    internal Caller WithBoundGroups(in Caller caller) => caller.Identity is { Groups.IsEmpty: false } identity
        ? caller with { Identity = identity with { Groups = RightsOf(caller).BoundGroups } }
        : caller;

    /// <summary>Null unless history and logs would show a user of this name like an external identity.</summary>
    internal Refusal? CheckLocalName(string name) => name.Split(':', 2) is [var issuer, _] && Issuers.ContainsKey(issuer)
        ? AccountRules.Invalid($"There cannot be both a user {name} and an issuer {issuer}, whose identities have such names.")
        : null;

    internal AuthState With(ImmutableSortedDictionary<string, UserAccount> users) =>
        new(IsEnabled, Revision + 1, users, Roles, Issuers, Quotas);

    internal AuthState With(ImmutableSortedDictionary<string, RoleAccount> roles) =>
        new(IsEnabled, Revision + 1, Users, roles, Issuers, Quotas);

    private Rights RightsOf(in Caller caller) => caller.Identity is { } identity
        ? externalRights.GetOrAdd(identity, static (one, state) => state.MatchBindings(one), this)
        : userRights.GetOrAdd(caller.Name!, static (name, state) => state.MergeRights(state.Users[name].Roles, []), this);

    private Rights MatchBindings(ExternalIdentity identity)
    {
        if (externalRights.Count >= CachedIdentitiesMax)
            externalRights.Clear();
        var matched = Issuers.GetValueOrDefault(identity.Issuer)?.Bindings.Where(binding => binding.Matches(identity)).ToList() ?? [];
        return MergeRights(
            [.. matched.SelectMany(binding => binding.Roles).Distinct().Order(NameOrder.Instance)],
            [.. identity.Groups.Intersect(matched.Where(binding => binding.Kind == BindingKind.Group).Select(binding => binding.Value))]);
    }

    private Rights MergeRights(ImmutableArray<string> roles, ImmutableArray<string> boundGroups)
    {
        var keys = roles.Where(Roles.ContainsKey).Select(name => KeysOfRoles.GetValue(Roles[name], KeysOf)).ToList();
        return new Rights(
            roles, roles.Contains(Root), boundGroups,
            KeyPermissions.Union(keys.Select(one => one.Read)), KeyPermissions.Union(keys.Select(one => one.Write)));
    }

    private static RoleKeys KeysOf(RoleAccount role) => new(
        KeyPermissions.Of(role.Permissions.Where(one => one.Kind != PermissionKind.Write).Select(one => one.Range)),
        KeyPermissions.Of(role.Permissions.Where(one => one.Kind != PermissionKind.Read).Select(one => one.Range)));

    private static ImmutableSortedDictionary<string, T> None<T>() => ImmutableSortedDictionary.Create<string, T>(NameOrder.Instance);

    private static RoleAccount Ordered(RoleAccount role) => role with
    {
        Permissions = [.. role.Permissions.Order(Comparer<Permission>.Create((left, right) => AuthRules.Compare(left.Range, right.Range)))],
    };

    private static Refusal Denied(string message) => new(LutraError.Denied, message);

    private sealed record RoleKeys(KeyPermissions Read, KeyPermissions Write);

    private sealed record Rights(
        ImmutableArray<string> Roles, bool IsRoot, ImmutableArray<string> BoundGroups, KeyPermissions Read, KeyPermissions Write);
}
