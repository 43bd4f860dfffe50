using Lutra.Protocol.Transactions;

namespace Lutra.Protocol.Users;

/// <param name="Enabled">Whether authentication is enabled.</param>
/// <param name="AuthRevision">Counts the changes of users and roles, from 1.</param>
internal sealed record AuthReply(bool Enabled, ulong AuthRevision);

internal sealed record LoginBody
{
    public required string Name { get; init; }

    public required string Password { get; init; }
}

/// <summary>A token for <c>Authorization: Bearer …</c>.</summary>
internal sealed record TokenReply(string Token);

/// <summary>A user to add, with a password or with <c>no_password</c>.</summary>
internal sealed record UserBody
{
    public required string Name { get; init; }

    public string? Password { get; init; }

    /// <summary>The user cannot log in with a password.</summary>
    public bool NoPassword { get; init; }
}

internal sealed record PasswordBody
{
    public required string Password { get; init; }
}

internal sealed record UserReply(string Name, IReadOnlyList<string> Roles);

internal sealed record UsersReply(IReadOnlyList<string> Users);

internal sealed record RoleBody
{
    public required string Name { get; init; }
}

internal sealed record RoleReply(string Name, IReadOnlyList<PermissionBody> Permissions);

internal sealed record RolesReply(IReadOnlyList<string> Roles);

/// <summary>Access (<c>"read"</c>, <c>"write"</c> or <c>"readwrite"</c>) to a range of keys.</summary>
internal sealed record PermissionBody : RangeBody
{
    public required string Kind { get; init; }
}

/// <summary>The values of <c>kind</c>.</summary>
internal static class PermissionNames
{
    public const string Read = "read";
    public const string Write = "write";
    public const string ReadWrite = "readwrite";
}

/// <param name="Revision">The store's revision, which changes of users do not increase.</param>
internal sealed record AuthChangeReply(long Revision)
{
    /// <summary>For clients that only check success.</summary>
    public bool Success { get; init; } = true;
}
