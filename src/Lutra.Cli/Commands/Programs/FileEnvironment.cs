using System.Text;
using Lutra.Cli.Documents;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Programs;

/// <summary>The variables that settings files would give a program, once each was applied to an empty prefix.</summary>
/// <param name="secrets">Null without a private key. Secrets then get a placeholder.</param>
internal sealed class FileEnvironment(string[] paths, DocumentFormat? format, string[] only, SecretKeyRing? secrets)
{
    private const string Placeholder = "lutra-secret-placeholder";

    /// <exception cref="LutraException">A file is invalid or empty, or has settings that cannot be variables.</exception>
    public async Task<SortedDictionary<string, string>> ReadAsync(CancellationToken cancellationToken)
    {
        List<StoredSettings> layers = [];
        foreach (var path in paths)
            layers.Add(await ReadLayerAsync(path, cancellationToken));
        var variables = new VariableMapper(only, secrets is null ? Conceal : secrets.Decrypt).Map(layers);
        string[] concealed = [.. variables.Where(variable => variable.Value == Placeholder).Select(variable => variable.Key)];
        if (concealed.Length > 0)
            ErrorOutput.Note($"Without a private key, these secrets have the value {Placeholder}: {string.Join(", ", concealed)}");
        return variables;
    }

    private static KeyValue Conceal(KeyValue secret) => SecretValue.TryParse(secret.Text()) is null
        ? throw new LutraException(LutraError.InvalidArgument, $"The secret {SettingNames.Quote(secret.KeyText())} is damaged.")
        : secret with { Value = Encoding.UTF8.GetBytes(Placeholder) };

    // The file's name stands for the prefix, so that a message about a key names its file.
    private async Task<StoredSettings> ReadLayerAsync(string path, CancellationToken cancellationToken)
    {
        var document = await DocumentFile.ReadAsync(path, format, cancellationToken);
        var plan = new SettingsPlan(new StoredSettings(path, default, []), document, prunes: false);
        var layer = new StoredSettings(path, default, plan.Changes.Select(change => change.After!));
        return layer.Keys.IsEmpty
            ? throw new LutraException(LutraError.KeyNotFound, $"{SettingNames.Quote(path)} has no settings.")
            : layer;
    }
}
