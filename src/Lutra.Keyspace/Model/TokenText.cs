using System.Security.Cryptography;
using System.Text;

namespace Lutra.Keyspace.Model;

/// <summary>A token that was granted through the log: a random part, a dot, and the index of its entry.</summary>
internal static class TokenText
{
    /// <summary>The random part is too long to be guessed, so it needs neither a salt nor a slow hash.</summary>
    public static string HashOf(string randomPart) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(randomPart)));

    /// <summary>The token with the hash in place of its random part.</summary>
    public static string Hashed(string token) => token.LastIndexOf('.') is > 0 and var dot ? HashOf(token[..dot]) + token[dot..] : "";

    /// <summary>The index of the entry that granted a token; null if it has another form.</summary>
    public static ulong? IndexOf(string token) => ulong.TryParse(token.AsSpan(token.LastIndexOf('.') + 1), out var index) ? index : null;

    /// <summary>The token for the client, from the one that was granted, whether that is hashed or not.</summary>
    public static string WithRandomPart(string granted, string randomPart) => randomPart + granted[granted.LastIndexOf('.')..];
}
