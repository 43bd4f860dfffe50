using System.Collections.Immutable;
using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>Whether authentication is enabled.</summary>
/// <param name="IsEnabled">True if requests must name a user.</param>
/// <param name="AuthRevision">The number of changes of users and roles, from 1.</param>
public sealed record AuthStatus(bool IsEnabled, ulong AuthRevision);

/// <summary>A user and its roles.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="Roles">Sorted by name.</param>
public sealed record UserDescription(string Name, ImmutableArray<string> Roles)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(UserDescription? other) => other is not null && Name == other.Name && Content.Same(Roles, other.Roles);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Name);

    /// <inheritdoc/>
    public override string ToString() => $"User {Name}: {Content.Show(Roles)}";
}

/// <summary>A role and its permissions.</summary>
/// <param name="Name">The role's name.</param>
/// <param name="Permissions">Sorted by key.</param>
public sealed record RoleDescription(string Name, ImmutableArray<Permission> Permissions)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(RoleDescription? other) => other is not null && Name == other.Name && Content.Same(Permissions, other.Permissions);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Name);

    /// <inheritdoc/>
    public override string ToString() => $"Role {Name}: {Content.Show(Permissions)}";
}

/// <summary>The result of a change of users or roles.</summary>
/// <param name="Revision">The store's revision, which such a change does not increment.</param>
public sealed record AuthChangeResult(Revision Revision) : OperationResult(Revision);

/// <summary>An access token for a user.</summary>
/// <param name="Token">The secret that requests carry.</param>
internal sealed record GrantTokenResult(Revision Revision, string Token) : OperationResult(Revision)
{
    /// <summary>Omits the token.</summary>
    public override string ToString() => nameof(GrantTokenResult);
}
