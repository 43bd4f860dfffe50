using System.Security.Cryptography;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Extensions.Hosting.Secrets;

/// <summary>An encrypted value: a marker, and a JWE (RFC 7516) in compact form. docs/formats.md describes it.</summary>
internal sealed class SecretValue
{
    /// <summary>Tells our values from other JWEs, which programs must get unchanged.</summary>
    public const string Marker = "lutra:jwe:";

    private const string KeyAlgorithm = SecurityAlgorithms.RsaOAEP;
    private const string ContentAlgorithm = SecurityAlgorithms.Aes256CbcHmacSha512;

    private const int BlockBytes = 16;
    private const int TagBytes = 32;
    private const int WrappedKeyBytesMin = 256;

    private readonly JsonWebToken token;

    private SecretValue(JsonWebToken token) => this.token = token;

    public string KeyId => token.Kid;

    public static bool IsMarked(string value) => value.StartsWith(Marker, StringComparison.Ordinal);

    /// <summary>Whether a value is marked as a secret, but has damage that shows without the private key, such as a missing end.</summary>
    public static bool IsMalformed(string value) => IsMarked(value) && (TryParse(value) is null || !HasWholeParts(value));

    /// <param name="text">Must not be empty.</param>
    public static string Encrypt(string text, RsaSecurityKey publicKey)
    {
        var credentials = new EncryptingCredentials(publicKey, KeyAlgorithm, ContentAlgorithm) { SetDefaultCtyClaim = false };
        return Marker + new JsonWebTokenHandler().EncryptToken(text, credentials);
    }

    /// <summary>Returns null if a marked value is malformed, or asks for other algorithms, compression or extensions.</summary>
    public static SecretValue? TryParse(string value)
    {
        try
        {
            // A value that was piped into put may end with a line break.
            var token = new JsonWebToken(value[Marker.Length..].TrimEnd());
            var isSupported = token is { IsEncrypted: true, Alg: KeyAlgorithm, Enc: ContentAlgorithm, Zip: null or "", Kid.Length: > 0 };
            return isSupported && !token.TryGetHeaderValue<object>("crit", out _) ? new SecretValue(token) : null;
        }
        catch (Exception fault) when (IsDamage(fault))
        {
            return null;
        }
    }

    /// <summary>Returns null for every kind of damage, because telling the kinds apart would help an attacker.</summary>
    public string? TryDecrypt(RsaSecurityKey privateKey)
    {
        try
        {
            return new JsonWebTokenHandler().DecryptToken(token, new TokenValidationParameters { TokenDecryptionKey = privateKey });
        }
        catch (Exception fault) when (IsDamage(fault))
        {
            return null;
        }
    }

    // The parts are the header, the wrapped key, the initialization vector, the ciphertext and the tag, each in base64url.
    private static bool HasWholeParts(string value)
    {
        var sizes = Array.ConvertAll(value.TrimEnd().Split('.'), part => part.Length * 3 / 4);
        return sizes is [_, >= WrappedKeyBytesMin, BlockBytes, var ciphertext, TagBytes] && ciphertext % BlockBytes == 0;
    }

    private static bool IsDamage(Exception fault) =>
        fault is SecurityTokenException or ArgumentException or FormatException or CryptographicException;
}
