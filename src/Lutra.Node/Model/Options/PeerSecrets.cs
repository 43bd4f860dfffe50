using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Lutra.Node.Model.Options;

/// <summary>The value of <see cref="LutraNodeOptions.PeerSecret"/>: one secret, or several during a rotation.</summary>
internal sealed class PeerSecrets
{
    public const string Cleartext = "cleartext";

    private const int LengthMin = 32;
    private const int CountMax = 8;

    private readonly string[] secrets;

    public PeerSecrets(string text)
    {
        var entries = text.Split([',', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        secrets = [.. entries.Where(entry => entry != Cleartext)];
        AllowsCleartext = secrets.Length < entries.Length;
    }

    public bool AllowsCleartext { get; }

    /// <summary>Why the value is invalid, or null. Never quotes a secret.</summary>
    public string? ErrorIn(OptionNames names)
    {
        var option = names[OptionTable.PeerSecret];
        if (secrets.Length > CountMax)
            return $"{option} has {secrets.Length} secrets, but can have at most {CountMax}.";
        return secrets.Length == 0 || secrets.Any(secret => secret.Length < LengthMin)
            ? $"{option} must have at least {LengthMin} random characters, without commas or spaces. "
                + "Generate it with 'lutra cert secret' or 'openssl rand -base64 32'."
            : null;
    }

    /// <summary>Returns 256 random bits.</summary>
    public static string Generate() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>Returns an HMAC of a public key for each secret.</summary>
    public string[] TagsOf(byte[] publicKey)
    {
        byte[] message = [.. "lutra peer key 1\0"u8, .. publicKey];
        return [.. secrets.Select(secret => Base64Url.EncodeToString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), message)))];
    }
}
