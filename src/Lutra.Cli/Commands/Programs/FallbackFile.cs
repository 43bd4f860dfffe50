using System.Text;
using Lutra.Cli.Output;
using Lutra.Server.Text;
using Lutra.Settings.Documents;
using Lutra.Settings.Rollouts;

namespace Lutra.Cli.Commands.Programs;

/// <summary>The <see cref="SettingsFile"/> of a program's environment.</summary>
internal sealed class FallbackFile(string path, StoredEnvironment environment)
{
    private readonly SettingsFile file = new(
        path, [.. environment.Folders], reason => ErrorOutput.Note($"The settings cannot be saved in {FileNames.Show(path)}. {reason}"));

    // What this process last saved or loaded.
    private StoredSettings[] known = [];
    private DateTimeOffset loadedTime;

    /// <summary>Returns the saved settings. They have no revision, because the store may have been replaced since.</summary>
    /// <param name="cause">Why the store's settings cannot be used.</param>
    /// <param name="failed">Settings that must not be used.</param>
    /// <exception cref="LutraException">The cause, if the file cannot be used; or a secret cannot be decrypted.</exception>
    public EnvironmentState Load(LutraException cause, SettingsVersion? failed = null)
    {
        var content = file.TryRead(out var fault) ?? throw Unusable(fault);
        known = [.. content.Layers.Select(SettingsOf)];
        loadedTime = content.Saved;
        var state = environment.Combine(Revision.None, known);
        if (failed?.IsSameAs(state.ToVersion()) == true)
            throw Unusable("It has the failed settings.");
        var age = Figures.Duration(DateTimeOffset.UtcNow - content.Saved);
        ErrorOutput.Note($"Starting with the settings in {FileNames.Show(path)}, saved {age} ago. {cause.Message}");
        return state;

        LutraException Unusable(string? why) =>
            new(cause.Error, $"{cause.Message} {FileNames.Show(path)} cannot be used instead. {why}", cause);
    }

    /// <summary>A failure is only reported, since it must not stop the program.</summary>
    public void Save(StoredSettings[] layers)
    {
        var isKnown = layers.SelectMany(layer => layer.Keys).SequenceEqual(known.SelectMany(layer => layer.Keys));
        var isFromFile = layers[0].Revision == Revision.None;
        if (!isKnown && file.TryWrite(isFromFile ? loadedTime : DateTimeOffset.UtcNow, [.. layers.Select(LayerOf)]))
            known = layers;
    }

    /// <summary>Returns an action that brings back the present content, or null if there is none.</summary>
    public Action? PrepareUndo() => file.TryRead(out _) is { } content ? () => file.TryWrite(content.Saved, content.Layers) : null;

    private static SettingsFile.Layer LayerOf(StoredSettings stored) =>
        new(stored.Prefix, stored.Keys.ToDictionary(stored.PathOf, key => key.Text()));

    private static StoredSettings SettingsOf(SettingsFile.Layer layer) => new(
        layer.Prefix,
        Revision.None,
        layer.Keys.Select(key =>
            new KeyValue(Encoding.UTF8.GetBytes(layer.Prefix + key.Key), Encoding.UTF8.GetBytes(key.Value), default, default, 0)));
}
