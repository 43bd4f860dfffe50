using System.Text;
using Lutra.Settings.Documents;

namespace Lutra;

/// <summary>Reads and writes the keys under a prefix as one JSON document, as <c>lutra get</c> and <c>lutra apply</c> do.</summary>
public static class SettingsExtensions
{
    private const int AttemptsMax = 10;

    /// <summary>Reads the settings under a prefix at one revision, as JSON in which every value is a string.</summary>
    /// <param name="prefix">Such as <c>shop/</c>. A missing slash is added.</param>
    /// <exception cref="LutraException">The prefix is too large for a document, or the read failed.</exception>
    public static async ValueTask<string> ReadSettingsAsync(
        this ILutraClient client, string prefix, CancellationToken cancellationToken = default)
    {
        var stored = await StoredSettings.ReadAsync(client, prefix, default, default, cancellationToken).ConfigureAwait(false);
        return Encoding.UTF8.GetString(JsonSettings.Write(stored.ToTree(), indented: true));
    }

    /// <summary>Finds the changes that would make a prefix match a JSON document. Nothing is written.</summary>
    /// <param name="prefix">Such as <c>shop/</c>. A missing slash is added.</param>
    /// <param name="json">Such as <c>appsettings.json</c>. Its setting <c>Mail:Host</c> is the key <c>shop/Mail/Host</c>.</param>
    /// <param name="prune">Also delete the keys under the prefix that the document lacks, unless they have a lease.</param>
    /// <exception cref="LutraException">
    /// The document is invalid or too large, pruning was asked for with an empty document or prefix, or the read failed.
    /// </exception>
    public static async ValueTask<SettingsPreview> PreviewSettingsAsync(
        this ILutraClient client, string prefix, string json, bool prune = false, CancellationToken cancellationToken = default) =>
        await SettingsPreview.CreateAsync(client, prefix, Parse(json), prune, findYamlFault: null, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Makes a prefix match a JSON document, in one revision. If it matches already, nothing is written.</summary>
    /// <returns>A revision at which the prefix matches the document.</returns>
    /// <inheritdoc cref="PreviewSettingsAsync" path="/param"/>
    /// <exception cref="LutraException">
    /// The document is invalid or too large, the review has found <see cref="SettingsMistakes"/>, pruning was asked for with an empty
    /// document or prefix, a request failed, or others kept changing the prefix (<see cref="LutraError.Overloaded"/>).
    /// </exception>
    public static ValueTask<Revision> ApplySettingsAsync(
        this ILutraClient client, string prefix, string json, bool prune = false, CancellationToken cancellationToken = default) =>
        client.ApplySettingsAsync(prefix, json, SettingsMistakes.None, prune, cancellationToken);

    /// <param name="allow">The kinds of mistakes that are intended.</param>
    /// <inheritdoc cref="ApplySettingsAsync(ILutraClient, string, string, bool, CancellationToken)"/>
    public static async ValueTask<Revision> ApplySettingsAsync(
        this ILutraClient client, string prefix, string json, SettingsMistakes allow, bool prune = false,
        CancellationToken cancellationToken = default)
    {
        var document = Parse(json);
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var preview = await SettingsPreview.CreateAsync(client, prefix, document, prune, findYamlFault: null, cancellationToken)
                .ConfigureAwait(false);
            if (await preview.TryApplyAsync(allow, cancellationToken).ConfigureAwait(false) is { } revision)
                return revision;
        }

        throw new LutraException(
            LutraError.Overloaded, $"Keys under {SettingNames.Quote(prefix)} changed during {AttemptsMax} attempts. Nothing was written.");
    }

    private static SettingsDocument Parse(string json) => JsonSettings.Read(Encoding.UTF8.GetBytes(json));
}
