using System.Text.RegularExpressions;
using Lutra.Abstractions.Documents;
using Lutra.Extensions.Hosting.Secrets;

namespace Lutra.Server.Diffs;

/// <summary>
/// Finds the mistakes in a change of settings that show without a private key. Every tool that writes settings shows these notes.
/// Each of them may be intended, such as another key in a rotation, so a review refuses nothing by itself.
/// </summary>
/// <param name="onlyMissing">The change writes only keys that the destination lacks, so it extends lists instead of replacing them.</param>
internal sealed partial class ChangeReview(bool onlyMissing = false)
{
    // Of each risk, so that the notes of a rotation cannot hide a plain password.
    private const int NotesMax = 20;
    private const int NestedListsMax = 8;

    private readonly Dictionary<Risk, int> counts = [];
    private readonly List<string> notes = [];

    private enum Risk
    {
        PlainText,
        MalformedSecret,
        OtherKey,
        MixedList,
        OtherSpelling,
    }

    /// <summary>Sentences that name keys.</summary>
    public IReadOnlyList<string> Notes => counts.Values.Sum() - notes.Count is > 0 and var omitted
        ? [.. notes, $"Notes like these that are not shown: {omitted}."]
        : notes;

    /// <summary>Whether a secret would be exposed or lost, whichever private keys its readers have.</summary>
    public bool DamagesSecrets => counts.ContainsKey(Risk.PlainText) || counts.ContainsKey(Risk.MalformedSecret);

    /// <inheritdoc cref="Add"/>
    public static ChangeReview Of(
        IReadOnlyList<ReviewedKey> written, IReadOnlyList<ReviewedKey> replaced, IReadOnlyList<ReviewedKey> kept, bool onlyMissing = false)
    {
        var review = new ChangeReview(onlyMissing);
        review.Add(written, replaced, kept);
        return review;
    }

    /// <summary>Reviews the plan for a settings file.</summary>
    public static ChangeReview Of(
        SettingsDocument document, string folder, IReadOnlyList<KeyDifference> changes, IReadOnlyList<KeyValue> kept)
    {
        ReviewedKey[] written = [.. document.Settings.Select(each => ReviewedKey.Of(folder + each.Path, each.Value, each.Line))];
        var changed = changes.Select(change => SettingNames.Variable((change.After ?? change.Before)!.KeyText())).ToHashSet();
        var unchanged = written.Where(key => !changed.Contains(SettingNames.Variable(key.Name)));
        var replaced = changes.Select(change => change.Before).OfType<KeyValue>().Select(ReviewedKey.Of).Concat(unchanged);
        return Of(written, [.. replaced], [.. kept.Select(ReviewedKey.Of)]);
    }

    /// <summary>The prefixes that a number follows in this name, outermost first: <c>Hosts/</c> for <c>Hosts/2/Port</c>.</summary>
    public static IEnumerable<string> ListsOf(string name) =>
        Number().Matches(name).Take(NestedListsMax).Select(number => name[..number.Index]);

    /// <summary>Reviews a change, or a part of one.</summary>
    /// <param name="written">The keys that it sets, also to the value that they have.</param>
    /// <param name="replaced">The stored keys that it sets or deletes.</param>
    /// <param name="kept">The other stored keys of the destination, as far as they are known.</param>
    public void Add(IReadOnlyList<ReviewedKey> written, IReadOnlyList<ReviewedKey> replaced, IReadOnlyList<ReviewedKey> kept)
    {
        CheckSecrets(written, replaced, kept);
        CheckLists(written, kept);
        CheckSpellings(written, kept);
    }

    /// <summary>Notes the keys that are the same setting or variable as one that stays, such as log-level beside log_level.</summary>
    public void CheckSpellings(IEnumerable<ReviewedKey> written, IEnumerable<ReviewedKey> kept)
    {
        var spellings = kept.ToLookup(key => SettingNames.Variable(key.Name), StringComparer.OrdinalIgnoreCase);
        foreach (var key in written.Where(key => !key.Name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)))
        {
            if (spellings[SettingNames.Variable(key.Name)].FirstOrDefault(other => other.Name != key.Name) is { } other)
            {
                Note(Risk.OtherSpelling, $"{NameOf(key)} is another spelling of {SettingNames.Quote(other.Name)}, which stays. "
                    + "As settings, only one of them can apply.");
            }
        }
    }

    private void CheckSecrets(IReadOnlyList<ReviewedKey> written, IReadOnlyList<ReviewedKey> replaced, IReadOnlyList<ReviewedKey> kept)
    {
        // A setting also replaces the other spellings of its name, unless the change sets those too.
        var names = written.Select(key => key.Name).ToHashSet(StringComparer.Ordinal);
        var oldSecrets = replaced.Where(key => key.Secret is not null)
            .ToLookup(key => SettingNames.Variable(key.Name), StringComparer.OrdinalIgnoreCase);
        var usualIds = replaced.Concat(kept).Select(KeyIdOf).OfType<string>().ToHashSet(StringComparer.Ordinal);
        foreach (var key in written)
        {
            var before = oldSecrets[SettingNames.Variable(key.Name)]
                .FirstOrDefault(old => old.Name == key.Name || !names.Contains(old.Name));
            var name = NameOf(key);
            if (key.Secret is null && before is not null)
                Note(Risk.PlainText, $"{name} is encrypted in the store, but its new value is plain text.");
            else if (key.Secret is not null && SecretValue.IsMalformed(key.Secret))
                Note(Risk.MalformedSecret, $"{name} is a malformed secret, which no program can decrypt.");
            else if (KeyIdOf(before) is { } oldId && KeyIdOf(key) != oldId)
                Note(Risk.OtherKey, $"{name} is encrypted for another key than before. Its readers need that private key.");
            else if (KeyIdOf(key) is { } id && usualIds.Count > 0 && !usualIds.Contains(id))
                Note(Risk.OtherKey, $"{name} is encrypted for another key than the secrets beside it. Its readers need that private key.");
        }
    }

    private void CheckLists(IReadOnlyList<ReviewedKey> written, IReadOnlyList<ReviewedKey> kept)
    {
        // Numbers that do not begin with 0 are ids, such as those of users.
        var lists = written.SelectMany(key => ListsOf(key.Name)).ToHashSet(StringComparer.Ordinal);
        lists.IntersectWith(written.Concat(kept).SelectMany(key => ListsOf(key.Name).Where(list => IsFirstIn(list, key.Name))));
        var writtenByList = written.ToLookup(ListOf, StringComparer.Ordinal);
        foreach (var remains in kept.GroupBy(ListOf, StringComparer.Ordinal))
        {
            if (remains.Key is not { } list)
                continue;
            var name = SettingNames.Quote(list[..^1]);

            // A change without the first element does not set the list as a whole, so those that stay are not old.
            if (onlyMissing || !writtenByList[list].Any(key => IsFirstIn(list, key.Name)))
                Note(Risk.MixedList, $"The list {name} keeps its elements, and also gets {Describe(writtenByList[list])}.");
            else
                Note(Risk.MixedList, $"The list {name} keeps old elements beside the new ones: {Describe(remains)}.");
        }

        string? ListOf(ReviewedKey key) => ListsOf(key.Name).FirstOrDefault(lists.Contains);
    }

    private void Note(Risk risk, string text)
    {
        counts[risk] = counts.GetValueOrDefault(risk) + 1;
        if (counts[risk] <= NotesMax)
            notes.Add(text);
    }

    private static string NameOf(ReviewedKey key) => (key.Line > 0 ? $"Line {key.Line}: " : "") + SettingNames.Quote(key.Name);

    private static string Describe(IEnumerable<ReviewedKey> keys) =>
        SettingNames.Quote(keys.First().Name) + (keys.Count() > 1 ? $" and {keys.Count() - 1} more" : "");

    private static string? KeyIdOf(ReviewedKey? key) => key?.Secret is { } secret ? SecretValue.TryParse(secret)?.KeyId : null;

    private static bool IsFirstIn(string list, string name) => name.AsSpan(list.Length) is ['0'] or ['0', '/' or ':', ..];

    [GeneratedRegex(@"(?<=[/:])[0-9]+(?=[/:]|\z)")]
    private static partial Regex Number();
}
