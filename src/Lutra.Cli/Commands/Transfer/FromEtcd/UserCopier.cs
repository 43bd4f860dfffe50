using Lutra.Keyspace.Auth;

namespace Lutra.Cli.Commands.Transfer.FromEtcd;

/// <summary>Copies roles and users. etcd does not reveal passwords, so the copies get random ones.</summary>
internal sealed class UserCopier(ILutraClient source, ILutraUsers target, CancellationToken cancellationToken)
{
    public int Users { get; private set; }

    public int Roles { get; private set; }

    /// <summary>Why something was not copied, or null.</summary>
    public string? Fault { get; private set; }

    public async Task CopyAsync()
    {
        try
        {
            foreach (var name in await source.Users.RolesAsync(cancellationToken))
            {
                await MakeAsync(ChangesOf(await source.Users.RoleAsync(name, cancellationToken)));
                Roles++;
            }

            foreach (var name in await source.Users.UsersAsync(cancellationToken))
            {
                await MakeAsync(ChangesOf(await source.Users.UserAsync(name, cancellationToken)));
                Users++;
            }
        }
        catch (LutraException refused)
        {
            Fault = refused.Message.TrimEnd('.');
        }
    }

    /// <summary>The changes that create a role. etcd 3.5 and later list permissions for the root role, which cannot be granted.</summary>
    internal static IEnumerable<AuthChange> ChangesOf(RoleDescription role) =>
        [new AddRole(role.Name), .. role.Name == AuthState.Root ? [] : role.Permissions.Select(permission => new GrantPermission(role.Name, permission))];

    private static IEnumerable<AuthChange> ChangesOf(UserDescription user) =>
        [new AddUser(user.Name, Unguessable()), .. user.Roles.Select(role => new GrantRole(user.Name, role))];

    // A user without a password could never get one, so a random one is set.
    private static string Unguessable() => Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));

    // Existing roles and users of an earlier attempt are fine.
    private async Task MakeAsync(IEnumerable<AuthChange> changes)
    {
        foreach (var change in changes)
        {
            try
            {
                await target.ChangeAsync(change, cancellationToken);
            }
            catch (LutraException there) when (there.Error is LutraError.RoleExists or LutraError.UserExists)
            {
                // See above.
            }
        }
    }
}
