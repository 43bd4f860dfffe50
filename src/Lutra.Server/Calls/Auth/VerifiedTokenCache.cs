namespace Lutra.Server.Calls.Auth;

/// <summary>
/// Remembers recently verified tokens, since clients send the same one with every call and checking a signature takes up to 0.1 ms. A
/// direct-mapped cache: each slot holds the last token with its hash. Thread-safe.
/// </summary>
internal sealed class VerifiedTokenCache<TClaims>
    where TClaims : class
{
    private const int Places = 1024;

    // Longer tokens are not cached, so that the cache holds at most 8 MiB of them. That of a pod has about 1,200 characters.
    private const int LengthMax = 4096;

    private readonly Entry?[] entries = new Entry?[Places];

    /// <returns>Null where the token is not cached.</returns>
    public TClaims? Find(string token)
    {
        // The string hash is seeded per process, so timing reveals nothing about a guessed token.
        var hash = token.GetHashCode(StringComparison.Ordinal);
        return Volatile.Read(ref entries[PlaceOf(hash)]) is { } entry && entry.Hash == hash && entry.Token == token ? entry.Claims : null;
    }

    public void Add(string token, TClaims claims)
    {
        if (token.Length > LengthMax)
            return;
        var hash = token.GetHashCode(StringComparison.Ordinal);
        Volatile.Write(ref entries[PlaceOf(hash)], new Entry(hash, token, claims));
    }

    private static int PlaceOf(int hash) => (int)((uint)hash % Places);

    private sealed record Entry(int Hash, string Token, TClaims Claims);
}
