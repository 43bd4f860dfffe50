using System.Security.Cryptography;
using Lutra.Settings.Documents;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Settings.Secrets;

/// <summary>An encrypted value: a marker, and a JWE (RFC 7516) in compact form. docs/formats.md describes it.</summary>
internal sealed class SecretValue
{
    private readonly JsonWebToken token;

    private SecretValue(JsonWebToken token) => this.token = token;

    public string KeyId => token.Kid;

    public static bool IsMarked(string value) => SecretForm.IsMarked(value);

    /// <param name="text">Must not be empty.</param>
    public static string Encrypt(string text, RsaSecurityKey publicKey)
    {
        var credentials = new EncryptingCredentials(publicKey, SecretForm.KeyAlgorithm, SecretForm.ContentAlgorithm)
        {
            SetDefaultCtyClaim = false,
        };
        return SecretForm.Marker + new JsonWebTokenHandler().EncryptToken(text, credentials);
    }

    /// <summary>Returns null if a marked value is malformed, or asks for other algorithms, compression or extensions.</summary>
    public static SecretValue? TryParse(string value)
    {
        try
        {
            // A value that was piped into put may end with a line break.
            return SecretForm.KeyIdOf(value) is null ? null : new(new JsonWebToken(value[SecretForm.Marker.Length..].TrimEnd()));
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

    private static bool IsDamage(Exception fault) =>
        fault is SecurityTokenException or ArgumentException or FormatException or CryptographicException;
}
