using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Applies changes of users and roles by etcd's rules, in memory and in the tables. The caller's permission was checked before. Every real
/// change increments the auth revision.
/// </summary>
internal sealed class AuthApplier(TableStore tables)
{
    private readonly ByteWriter value = new();
    private ulong index;

    public AuthState State { get; private set; } = AuthState.Initial;

    public List<AuthEvent> Events { get; } = [];

    /// <summary>Sets the state that was loaded from the tables.</summary>
    public void Begin(AuthState state) => State = state;

    public Outcome Apply(AuthCommand command, in CommandEnvelope envelope, in StateRecord keyspace, ulong entryIndex)
    {
        index = entryIndex;
        var (before, revision) = (State, new Revision(keyspace.Revision));
        if (command is GrantTokenCommand grant)
            return GrantToken(grant, envelope, revision, countsSignOuts: keyspace.FeatureLevel >= KeyspaceLimits.SignOutsFeatureLevel);
        var refusal = command switch
        {
            EnableAuthCommand => Enable(),
            DisableAuthCommand => Disable(),
            AddUserCommand add => AddUser(add),
            DeleteUserCommand delete => DeleteUser(delete.Name),
            SetPasswordCommand set => SetPassword(set),
            GrantRoleCommand grantRole => GrantRole(grantRole),
            RevokeRoleCommand revoke => RevokeRole(revoke),
            AddRoleCommand add => AddRole(add.Name),
            DeleteRoleCommand delete => DeleteRole(delete.Name),
            GrantPermissionCommand grantPermission => GrantPermission(grantPermission),
            RevokePermissionCommand revoke => RevokePermission(revoke),
            ReplaceAccountsCommand replace => Replace(replace),
            GrantTokenCommand => throw new UnreachableException(),
        };
        if (refusal is not null)
            return new Outcome(null, refusal);
        if (!ReferenceEquals(before, State))
            WriteSum();

        return new Outcome(new AuthChangeResult(revision), null);
    }

    /// <summary>Stores users and roles of the store that this one follows.</summary>
    public void Replace(AccountsCommand command, ulong entryIndex)
    {
        index = entryIndex;
        command = command with { Users = WithSignOuts(command.Users) };
        Write(command.Users, command.Roles);
        if (State.IsEnabled && !command.IsEnabled)
            Events.Add(new AllTokensRevoked());
        State = new AuthState(
            command.IsEnabled, command.AuthRevision, AccountReplacement.Replace(State.Users, command.Users),
            AccountReplacement.Replace(State.Roles, command.Roles), State.Issuers, State.Quotas);
        WriteSum();
    }

    private Refusal? Replace(ReplaceAccountsCommand command)
    {
        command = command with { Users = WithSignOuts(command.Users) };
        if (AccountReplacement.Check(State, command, out var after) is { } refusal)
            return refusal;
        Write(command.Users, command.Roles);
        foreach (var (name, issuer) in command.Issuers)
            Write(TableKeys.Issuers, name, issuer, IssuerRecord.Write);
        foreach (var (prefix, quota) in command.Quotas)
            Write(TableKeys.Quotas, prefix, quota, QuotaRecord.Write);
        State = after;
        return null;
    }

    private void Write(ImmutableArray<(string, UserAccount?)> users, ImmutableArray<(string, RoleAccount?)> roles)
    {
        foreach (var (name, role) in roles)
            Write(TableKeys.Roles, name, role, AuthRecords.Write);
        foreach (var (name, user) in users)
        {
            if (State.Users.GetValueOrDefault(name)?.PasswordHash != user?.PasswordHash)
                Events.Add(new UserTokensRevoked(name));
            Write(TableKeys.Users, name, user, AuthRecords.Write);
        }
    }

    private void WriteSum()
    {
        KeyspaceCoverage.UsersOrRolesChanged.Hit();
        value.Clear();
        AuthRecords.WriteSum(value, State.IsEnabled, State.Revision);
        tables.Put(TableKeys.Auth, index, value.Written);
    }

    private Refusal? Enable()
    {
        if (State.IsEnabled)
            return null;
        if (!State.Users.TryGetValue(AuthState.Root, out var root))
            return new Refusal(LutraError.RootUserMissing, "User root does not exist. Add it and grant it the role root.");
        if (!root.IsRoot)
            return new Refusal(LutraError.RootRoleMissing, "User root does not have the role root. Grant it first.");
        State = new AuthState(true, State.Revision, State.Users, State.Roles, State.Issuers, State.Quotas);
        return null;
    }

    private Refusal? Disable()
    {
        if (!State.IsEnabled)
            return null;
        State = new AuthState(false, State.Revision + 1, State.Users, State.Roles, State.Issuers, State.Quotas);
        Events.Add(new AllTokensRevoked());
        return null;
    }

    private Refusal? AddUser(AddUserCommand command)
    {
        if (State.Users.ContainsKey(command.Name))
            return new Refusal(LutraError.UserExists, $"User {command.Name} already exists.");
        if (State.Users.Count >= KeyspaceLimits.UsersMax)
            return new Refusal(LutraError.Overloaded, $"Too many users: {State.Users.Count} exist, and the limit is {KeyspaceLimits.UsersMax}.");
        if (State.CheckLocalName(command.Name) is { } reserved)
            return reserved;
        Put(new UserAccount(command.Name, command.PasswordHash, command.NoPassword, []));
        return null;
    }

    private Refusal? DeleteUser(string name)
    {
        if (State.IsEnabled && name == AuthState.Root)
            return Locked("User root cannot be deleted while authentication is enabled.");
        if (!State.Users.ContainsKey(name))
            return NoUser(name);
        tables.Put(AuthRecords.KeyOf(TableKeys.Users, name), index, AuthRecords.GoneRecord);
        State = State.With(State.Users.Remove(name));
        Events.Add(new UserTokensRevoked(name));
        return null;
    }

    private Refusal? SetPassword(SetPasswordCommand command)
    {
        if (!State.Users.TryGetValue(command.Name, out var user))
            return NoUser(command.Name);

        // A user without a password never gets one.
        Put(user with { PasswordHash = user.NoPassword ? "" : command.PasswordHash });
        Events.Add(new UserTokensRevoked(command.Name));
        return null;
    }

    // The role root need not exist: it allows everything, whatever permissions it has.
    private Refusal? GrantRole(GrantRoleCommand command)
    {
        if (!State.Users.TryGetValue(command.User, out var user))
            return NoUser(command.User);
        if (command.Role != AuthState.Root && !State.Roles.ContainsKey(command.Role))
            return NoRole(command.Role);
        var place = user.Roles.BinarySearch(command.Role, NameOrder.Instance);
        if (place >= 0)
            return null;
        if (user.Roles.Length >= KeyspaceLimits.RolesOfUserMax)
            return new Refusal(LutraError.TooLarge, $"A user can have at most {KeyspaceLimits.RolesOfUserMax} roles.");
        Put(user with { Roles = user.Roles.Insert(~place, command.Role) });
        return null;
    }

    private Refusal? RevokeRole(RevokeRoleCommand command)
    {
        if (State.IsEnabled && command is { User: AuthState.Root, Role: AuthState.Root })
            return Locked("Role root cannot be revoked from user root while authentication is enabled.");
        if (!State.Users.TryGetValue(command.User, out var user))
            return NoUser(command.User);
        if (!user.Has(command.Role))
            return new Refusal(LutraError.RoleNotGranted, $"The user {command.User} does not have the role {command.Role}.");
        Put(user with { Roles = user.Roles.Remove(command.Role) });
        return null;
    }

    private Refusal? AddRole(string name)
    {
        if (State.Roles.ContainsKey(name))
            return new Refusal(LutraError.RoleExists, $"Role {name} already exists.");
        if (State.Roles.Count >= KeyspaceLimits.RolesMax)
            return new Refusal(LutraError.Overloaded, $"Too many roles: {State.Roles.Count} exist, and the limit is {KeyspaceLimits.RolesMax}.");
        Put(new RoleAccount(name, []));
        return null;
    }

    private Refusal? DeleteRole(string name)
    {
        if (State.IsEnabled && name == AuthState.Root)
            return Locked("Role root cannot be deleted while authentication is enabled.");
        if (!State.Roles.ContainsKey(name))
            return NoRole(name);
        var users = State.Users.ToBuilder();
        foreach (var user in State.Users.Values)
        {
            if (!user.Has(name))
                continue;
            var without = user with { Roles = user.Roles.Remove(name) };
            users[user.Name] = without;
            Write(TableKeys.Users, user.Name, without, AuthRecords.Write);
        }

        var issuers = State.Issuers;
        foreach (var issuer in issuers.Values.Where(issuer => issuer.Bindings.Any(binding => binding.Roles.Contains(name))))
        {
            var without = issuer with { Bindings = [.. issuer.Bindings.Select(each => each with { Roles = each.Roles.Remove(name) })] };
            issuers = issuers.SetItem(issuer.Name, without);
            Write(TableKeys.Issuers, issuer.Name, without, IssuerRecord.Write);
        }

        tables.Put(AuthRecords.KeyOf(TableKeys.Roles, name), index, AuthRecords.GoneRecord);
        State = new AuthState(State.IsEnabled, State.Revision + 1, users.ToImmutable(), State.Roles.Remove(name), issuers, State.Quotas);
        return null;
    }

    private Refusal? GrantPermission(GrantPermissionCommand command)
    {
        if (!State.Roles.TryGetValue(command.Role, out var role))
            return NoRole(command.Role);
        var place = PlaceOf(role.Permissions, command.Permission.Range, out var isThere);
        if (isThere && role.Permissions[place].Kind == command.Permission.Kind)
            return null;
        if (!isThere && role.Permissions.Length >= KeyspaceLimits.PermissionsOfRoleMax)
            return new Refusal(LutraError.TooLarge, $"A role can have at most {KeyspaceLimits.PermissionsOfRoleMax} permissions.");
        // Copied, because the bytes of the entry are reused.
        var own = new Permission(command.Permission.Kind, AuthRecords.Copy(command.Permission.Range));
        Put(role with { Permissions = isThere ? role.Permissions.SetItem(place, own) : role.Permissions.Insert(place, own) });
        return null;
    }

    private Refusal? RevokePermission(RevokePermissionCommand command)
    {
        if (!State.Roles.TryGetValue(command.Role, out var role))
            return NoRole(command.Role);
        var place = PlaceOf(role.Permissions, command.Range, out var isThere);
        if (!isThere)
            return new Refusal(LutraError.PermissionNotGranted, $"The role {command.Role} has no permission for exactly this range.");
        Put(role with { Permissions = role.Permissions.RemoveAt(place) });
        return null;
    }

    private Outcome GrantToken(GrantTokenCommand command, in CommandEnvelope envelope, Revision revision, bool countsSignOuts)
    {
        if (!State.IsEnabled)
            return Outcome.Refused(LutraError.AuthNotEnabled, "Authentication is not enabled, so no login is needed.");
        if (command.AuthRevision != State.Revision && !State.HasPassword(command.User, command.AuthRevision))
        {
            KeyspaceCoverage.TokenOfOldPassword.Hit();
            return Outcome.Refused(LutraError.AuthRevisionOld, "Users or roles changed during the login. Log in again.");
        }
        if (!State.Users.TryGetValue(command.User, out var user))
            return new Outcome(null, NoUser(command.User));
        if (countsSignOuts && command.Notice is { Ends: true })
            CountSignOut(user);
        var token = string.Create(CultureInfo.InvariantCulture, $"{command.RandomPart}.{index}");
        Events.Add(command.Notice is { } notice
            ? new SessionChanged(command.User, notice, envelope)
            : new TokenIssued(command.User, token) { Login = envelope, IsHashed = command.IsHashed });
        return new Outcome(new GrantTokenResult(revision, token), null);
    }

    // The auth revision stays, because signed tokens carry it, and a standby has that of its source.
    private void CountSignOut(UserAccount user)
    {
        user = user with { SignOuts = user.SignOuts + 1 };
        Write(TableKeys.Users, user.Name, user, AuthRecords.Write);
        State = new AuthState(true, State.Revision, State.Users.SetItem(user.Name, user), State.Roles, State.Issuers, State.Quotas);
    }

    /// <summary>Whoever replaces a user cannot know how many sign-outs it has by now.</summary>
    private ImmutableArray<(string, UserAccount?)> WithSignOuts(ImmutableArray<(string Name, UserAccount? Account)> users) =>
    [
        .. from user in users
           let signOuts = State.Users.GetValueOrDefault(user.Name)?.SignOuts ?? 0
           select (user.Name, user.Account is { } account ? account with { SignOuts = signOuts } : null),
    ];

    private void Put(UserAccount user)
    {
        Write(TableKeys.Users, user.Name, user, AuthRecords.Write);
        State = State.With(State.Users.SetItem(user.Name, user));
    }

    private void Write<T>(byte space, string name, T? account, Action<ByteWriter, T> write)
        where T : class =>
        tables.Put(AuthRecords.KeyOf(space, name), index, AuthRecords.Encode(account, write));

    private void Put(RoleAccount role)
    {
        Write(TableKeys.Roles, role.Name, role, AuthRecords.Write);
        State = State.With(State.Roles.SetItem(role.Name, role));
    }

    private static int PlaceOf(ImmutableArray<Permission> permissions, KeyRange range, out bool isThere)
    {
        var place = 0;
        while (place < permissions.Length && AuthRules.Compare(permissions[place].Range, range) < 0)
            place++;
        isThere = place < permissions.Length && AuthRules.Compare(permissions[place].Range, range) == 0;
        return place;
    }

    private static Refusal NoUser(string name) => new(LutraError.UserNotFound, $"User {name} does not exist.");

    private static Refusal NoRole(string name) => new(LutraError.RoleNotFound, $"Role {name} does not exist.");

    private static Refusal Locked(string message) => new(LutraError.AuthChangeRefused, message);
}
