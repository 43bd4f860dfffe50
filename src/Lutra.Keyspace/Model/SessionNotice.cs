using System.Globalization;

namespace Lutra.Keyspace.Model;

/// <summary>
/// Renews or ends one token at every node. It travels in place of the hash in the grant of a hashed token. No token has such a hash, so a
/// release that does not know notices grants a token that nobody can use.
/// </summary>
/// <param name="Login">The index of the entry that granted the token.</param>
internal readonly record struct SessionNotice(ulong Login, bool Ends)
{
    private const string Renewal = "Renewal", SignOut = "SignOut";

    /// <summary>Null for the hash of a real token.</summary>
    public static SessionNotice? Parse(ReadOnlySpan<char> hash) => (hash.StartsWith(Renewal) || hash.StartsWith(SignOut))
        && ulong.TryParse(hash[Renewal.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var login)
            ? new(login, Ends: hash.StartsWith(SignOut))
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{(Ends ? SignOut : Renewal)}{Login}");
}
