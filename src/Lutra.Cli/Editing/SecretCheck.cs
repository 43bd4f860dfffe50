using Lutra.Documents;
using Lutra.Secrets;

namespace Lutra.Cli.Editing;

/// <summary>Finds the mistakes with secrets in a settings file that show without a private key.</summary>
internal static class SecretCheck
{
    /// <summary>The faults name settings, and never quote values.</summary>
    public static IEnumerable<string> FaultsOf(SettingsDocument document, SettingsPreview plan, string folder)
    {
        // A setting also replaces the other spellings of its name.
        var encrypted = plan.Changes.Select(change => change.Before).OfType<KeyValue>()
            .Where(stored => SecretValue.IsMarked(stored.Text()))
            .Select(stored => SettingNames.Variable(stored.KeyText()))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var setting in document.Settings)
        {
            var key = folder + setting.Path;
            if (SecretValue.IsMalformed(setting.Value))
                yield return $"Line {setting.Line}: the secret {SettingNames.Quote(key)} is malformed.";
            else if (!SecretValue.IsMarked(setting.Value) && encrypted.Contains(SettingNames.Variable(key)))
                yield return $"Line {setting.Line}: {SettingNames.Quote(key)} is encrypted in the store, but plain text in the file.";
        }
    }
}
