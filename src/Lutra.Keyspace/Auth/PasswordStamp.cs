using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Auth;

/// <summary>
/// Identifies the password that a user has, and takes the place of an auth revision in a command. Such a command survives changes of other
/// users and of roles. It is the FNV-1a hash of the salted password hash, with a marker as its highest byte.
/// </summary>
internal static class PasswordStamp
{
    private const ulong Marker = 0xA5UL << 56;
    private const ulong HashBits = (1UL << 56) - 1;

    public static bool Is(ulong authRevision) => (authRevision & ~HashBits) == Marker;

    public static ulong Of(UserAccount user)
    {
        var hash = 14695981039346656037;
        foreach (var letter in user.PasswordHash)
            hash = unchecked((hash ^ letter) * 1099511628211);
        return (hash & HashBits) | Marker;
    }
}
