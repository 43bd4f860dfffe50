using System.Text;
using Lutra.Settings.Documents;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Settings.Secrets;

/// <summary>
/// Decrypts values with the private keys of some files. It reads the files again when a value names an unknown key, so that keys can be
/// rotated while a program runs.
/// </summary>
internal sealed class SecretKeyRing
{
    private readonly Dictionary<string, RsaSecurityKey> keys = new(StringComparer.Ordinal);
    private readonly HashSet<string> regularFiles = new(StringComparer.Ordinal);
    private readonly Lock gate = new();
    private readonly string option;

    /// <param name="option">The option that names the files, for messages.</param>
    /// <exception cref="LutraException">A file cannot be read, or has no private key.</exception>
    public SecretKeyRing(IEnumerable<string> files, string option)
    {
        this.option = option;
        foreach (var file in files)
            Load(file);
    }

    /// <inheritdoc cref="Decrypt(string, string)"/>
    public KeyValue Decrypt(KeyValue stored) => stored.Text() is var value && SecretValue.IsMarked(value)
        ? stored with { Value = Encoding.UTF8.GetBytes(Decrypt(stored.KeyText(), value)) }
        : stored;

    /// <summary>Decrypts a secret, and returns any other value unchanged.</summary>
    /// <exception cref="LutraException">The secret is damaged, or its private key is missing. The message names the setting.</exception>
    public string Decrypt(string setting, string value)
    {
        if (!SecretValue.IsMarked(value))
            return value;
        lock (gate)
        {
            var secret = SecretValue.TryParse(value) ?? throw Fault(setting, "it is damaged, or not in the format of 'lutra secret'.");
            return secret.TryDecrypt(Find(secret.KeyId, setting)) ?? throw Fault(setting, "it is damaged.");
        }
    }

    private static LutraException Fault(string setting, string reason) =>
        new(LutraError.InvalidArgument, $"The secret {SettingNames.Quote(setting)} cannot be decrypted: {reason}");

    private RsaSecurityKey Find(string id, string setting)
    {
        if (keys.TryGetValue(id, out var known))
            return known;
        var reason = keys.Count == 0
            ? $"no private key was given. Set {option}."
            : $"it was encrypted for the key {SettingNames.Quote(id)}, which is not in {option}.";
        foreach (var file in regularFiles.ToArray())
        {
            try
            {
                Load(file);
            }
            catch (LutraException unreadable)
            {
                // The file of a retired key may be gone, while another file has the new key.
                reason += $" {unreadable.Message}";
            }
        }

        return keys.GetValueOrDefault(id) ?? throw Fault(setting, reason);
    }

    private void Load(string file)
    {
        var found = SecretKeyFile.ReadPrivate(file, out var canReadAgain);
        foreach (var key in found)
            keys.TryAdd(key.KeyId, key);
        if (canReadAgain)
            regularFiles.Add(file);
    }
}
