using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Auth;

/// <summary>
/// Identifies the password that a user has, and takes the place of an auth revision in a command. Such a command survives changes of other
/// users and of roles. It is the FNV-1a hash of the salted password hash plus the user's sign-outs, with a marker as its highest byte.
/// </summary>
internal static class PasswordStamp
{
    private const ulong Marker = 0xA5UL << 56;
    private const ulong HashBits = (1UL << 56) - 1;

    public static bool Is(ulong authRevision) => (authRevision & ~HashBits) == Marker;

    public static ulong Of(UserAccount user) => (unchecked(HashOf(user) + user.SignOuts) & HashBits) | Marker;

    /// <summary>Whether the stamp was made with the password that the user has now, before or after any of its sign-outs.</summary>
    public static bool HasPasswordOf(ulong stamp, UserAccount user) =>
        Is(stamp) && (unchecked(stamp - HashOf(user)) & HashBits) <= user.SignOuts;

    private static ulong HashOf(UserAccount user)
    {
        var hash = 14695981039346656037;
        foreach (var letter in user.PasswordHash)
            hash = unchecked((hash ^ letter) * 1099511628211);
        return hash;
    }
}
