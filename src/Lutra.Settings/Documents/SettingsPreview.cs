using Lutra.Settings.Documents;
using Lutra.Settings.Review;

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

    /// <summary>The kinds of mistakes that the review of the changes has found. They stop the write, unless they are allowed.</summary>
    public SettingsMistakes Mistakes => Review.Found;

    internal ChangeReview Review => plan.Review;

    /// <summary>Writes exactly these changes, as one revision. Without changes, it returns <see cref="Revision"/> at once.</summary>
    /// <returns>The revision; null, with nothing written, if a setting under the prefix has changed since the preview.</returns>
    /// <exception cref="LutraException">The changes have <see cref="Mistakes"/> that are not allowed, or the write failed.</exception>
    public ValueTask<Revision?> TryApplyAsync(CancellationToken cancellationToken = default) =>
        TryApplyAsync(SettingsMistakes.None, cancellationToken);

    /// <param name="allow">The kinds of mistakes that are intended.</param>
    /// <inheritdoc cref="TryApplyAsync(CancellationToken)"/>
    public async ValueTask<Revision?> TryApplyAsync(SettingsMistakes allow, CancellationToken cancellationToken = default)
    {
        Review.Require(
            allow, static kinds => $"pass allow: {string.Join(" | ", $"{kinds}".Split(", ").Select(NameInCode))}",
            pruning: "pass prune: true");
        return (await plan.WriteAsync(client, cancellationToken).ConfigureAwait(false))?.Revision;

        static string NameInCode(string kind) => $"{nameof(SettingsMistakes)}.{kind}";
    }

    internal static async Task<SettingsPreview> CreateAsync(
        ILutraClient client, string prefix, SettingsDocument document, bool prunes, FaultFinder? findYamlFault,
        CancellationToken cancellationToken)
    {
        var stored = await StoredSettings.ReadAsync(client, prefix, default, default, cancellationToken, document).ConfigureAwait(false);
        return new SettingsPreview(client, stored, new SettingsPlan(stored, document, prunes, findYamlFault));
    }
}
