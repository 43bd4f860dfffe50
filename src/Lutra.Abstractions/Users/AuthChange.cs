namespace Lutra;

/// <summary>
/// A change of users, roles or permissions. Users have roles, and roles have permissions. The role <c>root</c> permits everything,
/// including these changes.
/// </summary>
public closed record AuthChange;

/// <summary>Enables authentication. Needs a user <c>root</c> with the role <c>root</c>.</summary>
public sealed record EnableAuth : AuthChange;

/// <summary>Disables authentication and revokes all tokens.</summary>
public sealed record DisableAuth : AuthChange;

/// <summary>Adds a user without roles.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="Password">At most 72 bytes; null: the user has no password and logs in by other means, such as a certificate.</param>
public sealed record AddUser(string Name, string? Password) : AuthChange
{
    /// <summary>Omits the password.</summary>
    public override string ToString() => $"AddUser {Name}";
}

/// <summary>Adds a user with a bcrypt hash, as etcd's API can.</summary>
internal sealed record AddUserWithHash(string Name, string PasswordHash) : AuthChange
{
    public override string ToString() => $"AddUser {Name}";
}

/// <summary>Deletes a user.</summary>
/// <param name="Name">The user's name.</param>
public sealed record DeleteUser(string Name) : AuthChange;

/// <summary>Sets a password and revokes the user's tokens. An empty one disables login by password.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="Password">At most 72 bytes.</param>
public sealed record SetPassword(string Name, string Password) : AuthChange
{
    /// <summary>Omits the password.</summary>
    public override string ToString() => $"SetPassword {Name}";
}

/// <summary>Sets a password by its bcrypt hash, to import users from another store.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="PasswordHash">The hash as bcrypt prints it, with cost and salt.</param>
public sealed record SetPasswordHash(string Name, string PasswordHash) : AuthChange
{
    /// <summary>Omits the hash.</summary>
    public override string ToString() => $"SetPasswordHash {Name}";
}

/// <summary>Gives a user the permissions of a role.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Role">The role's name.</param>
public sealed record GrantRole(string User, string Role) : AuthChange;

/// <summary>Takes a role from a user.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Role">The role's name.</param>
public sealed record RevokeRole(string User, string Role) : AuthChange;

/// <summary>Adds a role without permissions.</summary>
/// <param name="Name">The role's name.</param>
public sealed record AddRole(string Name) : AuthChange;

/// <summary>Deletes a role and revokes it from all users.</summary>
/// <param name="Name">The role's name.</param>
public sealed record DeleteRole(string Name) : AuthChange;

/// <summary>Grants a permission, or changes the kind of an existing one for the same range.</summary>
/// <param name="Role">The role's name.</param>
/// <param name="Permission">The keys, and what the role may do with them.</param>
public sealed record GrantPermission(string Role, Permission Permission) : AuthChange;

/// <summary>Takes a permission from a role.</summary>
/// <param name="Role">The role's name.</param>
/// <param name="Range">The same range as in the grant.</param>
public sealed record RevokePermission(string Role, KeyRange Range) : AuthChange;
