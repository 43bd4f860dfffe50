using Lutra.Abstractions.Documents;

namespace Lutra;

/// <summary>The changes that would make a prefix match a settings document, for review before they are applied.</summary>
public sealed class SettingsPreview
{
    private readonly ILutraClient client;
    private readonly StoredSettings stored;
    private readonly SettingsPlan plan;

    private SettingsPreview(ILutraClient client, StoredSettings stored, SettingsPlan plan) =>
        (this.client, this.stored, this.plan) = (client, stored, plan);

    /// <summary>The revision at which the prefix was read.</summary>
    public Revision Revision => stored.Revision;

    /// <summary>The keys to create, change or delete, in key order. Their new versions have no revisions yet.</summary>
    public IReadOnlyList<KeyDifference> Changes => plan.Changes;

    /// <summary>How many keys already have the document's value.</summary>
    public int Unchanged => plan.Unchanged;

    /// <summary>The keys under the prefix that stay although the document lacks them.</summary>
    public IReadOnlyList<KeyValue> Kept => plan.Kept;

    /// <summary>The keys of the document that have a lease. They keep it, and so will still expire.</summary>
    public IReadOnlyList<KeyValue> Expiring => [.. plan.Expiring];

    /// <summary>Writes exactly these changes, as one revision. Without changes, it returns <see cref="Revision"/> at once.</summary>
    /// <returns>The revision; null, with nothing written, if a setting under the prefix has changed since the preview.</returns>
    /// <inheritdoc cref="ILutraClient.PutAsync" path="/exception"/>
    public async ValueTask<Revision?> TryApplyAsync(CancellationToken cancellationToken = default) =>
        (await plan.WriteAsync(client, cancellationToken).ConfigureAwait(false))?.Revision;

    internal static async Task<SettingsPreview> CreateAsync(
        ILutraClient client, string prefix, SettingsDocument document, bool prunes, CancellationToken cancellationToken)
    {
        var stored = await StoredSettings.ReadAsync(client, prefix, default, default, cancellationToken).ConfigureAwait(false);
        return new SettingsPreview(client, stored, new SettingsPlan(stored, document, prunes));
    }
}
