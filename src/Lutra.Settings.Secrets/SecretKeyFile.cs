using System.Security.Cryptography;
using Lutra.Settings.Documents;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Settings.Secrets;

/// <summary>Reads RSA keys from PEM files. The id of a key is its JWK thumbprint (RFC 7638).</summary>
internal static class SecretKeyFile
{
    private const int CharactersMax = 256 * 1024;
    private const int KeyBitsMin = 2048;

    public static RsaSecurityKey ReadPublic(string path) => Read(path, "PUBLIC KEY", out _) is [var only]
        ? only
        : throw Fault(path, "must contain exactly one public key, as the .pub file of 'lutra secret keygen' does.");

    /// <param name="canReadAgain">False for a pipe.</param>
    public static List<RsaSecurityKey> ReadPrivate(string path, out bool canReadAgain) =>
        Read(path, "PRIVATE KEY", out canReadAgain) is { Count: > 0 } keys
            ? keys
            : throw Fault(path, "contains no private key. Use the .key file of 'lutra secret keygen'.");

    public static string IdOf(RSA key) =>
        Base64UrlEncoder.Encode(new RsaSecurityKey(key.ExportParameters(includePrivateParameters: false)).ComputeJwkThumbprint());

    private static List<RsaSecurityKey> Read(string path, string label, out bool canReadAgain)
    {
        var keys = new List<RsaSecurityKey>();
        var rest = ReadText(path, out canReadAgain);
        while (PemEncoding.TryFind(rest, out var block))
        {
            if (rest[block.Label].EndsWith(label, StringComparison.Ordinal))
            {
                keys.Add(TryImport(rest[block.Location])
                    ?? throw Fault(path, $"must contain RSA keys of at least {KeyBitsMin} bits, without a passphrase."));
            }

            rest = rest[block.Location.End..];
        }

        return keys;
    }

    private static ReadOnlySpan<char> ReadText(string path, out bool canReadAgain)
    {
        // The other messages quote the path, and would put such a key into a log.
        if (path.Contains("-----BEGIN", StringComparison.Ordinal))
            throw new LutraException(LutraError.InvalidArgument, "Specify the name of a key file, not the key itself.");
        try
        {
            using var reader = new StreamReader(path);
            canReadAgain = reader.BaseStream.CanSeek;
            var text = new char[CharactersMax + 1];
            var length = reader.ReadBlock(text);
            return length <= CharactersMax ? text.AsSpan(0, length) : throw Fault(path, $"has more than {CharactersMax >> 10} KiB.");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var isMissing = fault is FileNotFoundException or DirectoryNotFoundException or PathTooLongException or ArgumentException;
            throw Fault(path, isMissing ? "does not exist." : $"cannot be read: {fault.Message}");
        }
    }

    private static RsaSecurityKey? TryImport(ReadOnlySpan<char> pem)
    {
        try
        {
            var key = RSA.Create();
            key.ImportFromPem(pem);
            return key.KeySize >= KeyBitsMin ? new RsaSecurityKey(key) { KeyId = IdOf(key) } : null;
        }
        catch (Exception fault) when (fault is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    private static LutraException Fault(string path, string reason) =>
        new(LutraError.InvalidArgument, $"The key file {SettingNames.Quote(path)} {reason}");
}
