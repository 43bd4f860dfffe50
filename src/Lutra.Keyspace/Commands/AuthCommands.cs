using System.Collections.Immutable;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>A change of users and roles. The log contains only bcrypt hashes, never passwords.</summary>
internal closed record AuthCommand : Command;

internal sealed record EnableAuthCommand : AuthCommand;

internal sealed record DisableAuthCommand : AuthCommand;

/// <param name="PasswordHash">Empty if the user has no password.</param>
/// <param name="NoPassword">The user cannot log in with a password.</param>
internal sealed record AddUserCommand(string Name, string PasswordHash, bool NoPassword) : AuthCommand;

internal sealed record DeleteUserCommand(string Name) : AuthCommand;

internal sealed record SetPasswordCommand(string Name, string PasswordHash) : AuthCommand;

internal sealed record GrantRoleCommand(string User, string Role) : AuthCommand;

internal sealed record RevokeRoleCommand(string User, string Role) : AuthCommand;

internal sealed record AddRoleCommand(string Name) : AuthCommand;

internal sealed record DeleteRoleCommand(string Name) : AuthCommand;

internal sealed record GrantPermissionCommand(string Role, Permission Permission) : AuthCommand;

internal sealed record RevokePermissionCommand(string Role, KeyRange Range) : AuthCommand;

/// <summary>Stores or deletes (null) all these accounts, or none. Refused unless the auth revision is still the given one.</summary>
internal sealed record ReplaceAccountsCommand(
    ulong AuthRevision,
    ImmutableArray<(string Name, UserAccount? Account)> Users,
    ImmutableArray<(string Name, RoleAccount? Account)> Roles,
    ImmutableArray<(string Name, Issuer? Account)> Issuers) : AuthCommand
{
    /// <summary>By prefix. They need <see cref="KeyspaceLimits.QuotasFeatureLevel"/>.</summary>
    public ImmutableArray<(string Name, PrefixQuota? Account)> Quotas { get; init; } = [];

    /// <summary>Whether it needs <see cref="KeyspaceLimits.IssuerClaimsFeatureLevel"/>.</summary>
    public bool HasSubjectOrNestedClaim =>
        Issuers.Any(issuer => issuer.Account?.Settings is { SubjectClaim: not null } or { GroupsClaim: ['/', ..] });
}

/// <summary>
/// Issues a token, made of <paramref name="RandomPart"/> and the entry's index, after a node has verified the password. It is refused if
/// users or roles changed since <paramref name="AuthRevision"/>, because the password may have changed.
/// </summary>
/// <param name="RandomPart">Random letters and digits.</param>
internal sealed record GrantTokenCommand(string User, string RandomPart, ulong AuthRevision) : AuthCommand
{
    /// <summary>Whether <see cref="RandomPart"/> is only the hash of that part, as it then is in the result and the event.</summary>
    internal bool IsHashed { get; init; }

    /// <summary>Not null if the command concerns an earlier token, and grants none.</summary>
    internal SessionNotice? Notice => IsHashed ? SessionNotice.Parse(RandomPart) : null;
}
