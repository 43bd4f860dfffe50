using Lutra.Abstractions.Keys;
using Lutra.Settings.Documents;
using Lutra.Settings.Rollouts;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Programs;

/// <param name="Revision">The revision at which all prefixes were read.</param>
/// <param name="Variables">They include decrypted secrets, so neither they nor a hash of them may be stored or logged.</param>
/// <param name="Layers">The keys of each prefix, with secrets still encrypted.</param>
internal sealed record EnvironmentState(Revision Revision, SortedDictionary<string, string> Variables, StoredSettings[] Layers)
{
    public SettingsVersion ToVersion() => new(Revision.Value, Variables)
    {
        Layers = Layers,
        WrittenAt = Layers.SelectMany(layer => layer.Keys).Select(key => key.ModRevision.Value).DefaultIfEmpty().Max(),
    };
}

/// <summary>The environment variables that some prefixes give a program. A later prefix overrides an earlier one.</summary>
/// <param name="overrides">Further prefixes, which come last and may have no keys.</param>
/// <param name="only">If not empty, the only names to take. They are taken even if they are inherited or load code.</param>
internal sealed class StoredEnvironment(ILutraClient client, string[] prefixes, string[] overrides, string[] only, SecretKeyRing secrets)
{
    private readonly VariableMapper mapper = new(only, secrets.Decrypt);

    public IEnumerable<string> Folders => prefixes.Concat(overrides).Select(KeyFolder.Of);

    public IEnumerable<KeyRange> Ranges => Folders.Select(prefix => new StoredSettings(prefix, default, []).Range);

    /// <inheritdoc cref="ReadAtAsync"/>
    public Task<EnvironmentState> ReadAsync(CancellationToken cancellationToken) => ReadAtAsync(Revision.None, cancellationToken);

    /// <summary>Reads all prefixes at one revision.</summary>
    /// <param name="revision">None: the current revision.</param>
    /// <exception cref="LutraException">A prefix has no keys, or keys that cannot be variables or cannot be decrypted.</exception>
    public async Task<EnvironmentState> ReadAtAsync(Revision revision, CancellationToken cancellationToken)
    {
        List<StoredSettings> layers = [];
        foreach (var prefix in prefixes.Concat(overrides))
        {
            var stored = await StoredSettings.ReadAsync(client, prefix, default, revision, cancellationToken, skipping: mapper.Skip);
            if (stored.Keys.IsEmpty && prefixes.Contains(prefix))
                throw new LutraException(LutraError.KeyNotFound, $"The prefix {SettingNames.Quote(stored.Prefix)} has no keys.");
            if (revision == Revision.None)
                revision = stored.Revision;
            layers.Add(stored);
        }

        return Combine(revision, [.. layers]);
    }

    /// <exception cref="LutraException">Keys cannot be variables or cannot be decrypted.</exception>
    public EnvironmentState Combine(Revision revision, StoredSettings[] layers) => new(revision, mapper.Map(layers), layers);
}
