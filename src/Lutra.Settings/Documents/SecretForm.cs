using System.Text.Json;
using System.Text.RegularExpressions;

namespace Lutra.Settings.Documents;

/// <summary>What an encrypted value (docs/formats.md) shows without its private key.</summary>
internal static partial class SecretForm
{
    /// <summary>Tells our values from other JWEs, which programs must get unchanged.</summary>
    public const string Marker = "lutra:jwe:";

    public const string KeyAlgorithm = "RSA-OAEP";
    public const string ContentAlgorithm = "A256CBC-HS512";

    private const int BlockBytes = 16;
    private const string Base64Url = "[A-Za-z0-9_-]";

    public static bool IsMarked(string value) => value.StartsWith(Marker, StringComparison.Ordinal);

    /// <summary>The id of its key; null if the value is malformed, or asks for other algorithms, compression or extensions.</summary>
    public static string? KeyIdOf(string value)
    {
        if (Parts().Match(value) is not { Success: true, Groups: var parts } || parts["ciphertext"].Length * 3 / 4 % BlockBytes != 0)
            return null;
        try
        {
            var base64 = parts["header"].Value.Replace('-', '+').Replace('_', '/');
            using var header = JsonDocument.Parse(Convert.FromBase64String(base64.PadRight((base64.Length + 3) / 4 * 4, '=')));
            var isSupported = Text("alg") == KeyAlgorithm && Text("enc") == ContentAlgorithm && Text("zip") is null or ""
                && !header.RootElement.TryGetProperty("crit", out _);
            return isSupported && Text("kid") is { Length: > 0 } id ? id : null;

            string? Text(string name) => header.RootElement.TryGetProperty(name, out var found) ? found.GetString() : null;
        }
        catch (Exception damage) when (damage is FormatException or JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    // The header, a wrapped key of at least 256 bytes, a vector of 16, the ciphertext and a tag of 32. A piped value may end its line.
    [GeneratedRegex(
        $@"\A{Marker}(?<header>{Base64Url}+)\.{Base64Url}{{342,}}\.{Base64Url}{{22}}\.(?<ciphertext>{Base64Url}+)\.{Base64Url}{{43}}\s*\z")]
    private static partial Regex Parts();
}
