using System.Text.RegularExpressions;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <param name="Text">A sentence that names keys, but quotes no value.</param>
internal sealed record Mistake(SettingsMistakes Kind, string Text);

/// <summary>
/// Finds the mistakes in a change of settings that show without a private key. Each stops the write, so a finding must be exact: what
/// people often intend is no mistake.
/// </summary>
internal sealed partial class ChangeReview(ChangeSource source)
{
    // Of each kind, so that many of one cannot hide a plain password.
    private const int ListedMax = 20;
    private const int NestedListsMax = 8;
    private const string ForOtherKey = "is encrypted for a key that no stored secret uses, so its readers may not start.";

    private readonly List<Mistake> listed = [];
    private readonly Dictionary<SettingsMistakes, int> counts = [];

    public SettingsMistakes Found { get; private set; }

    /// <summary>The id of the key to which the change rotates secrets; null if it is no rotation.</summary>
    public string? RotatesTo { get; private set; }

    public IEnumerable<Mistake> Mistakes => listed.Concat(
        from count in counts
        where count.Value > ListedMax
        select new Mistake(count.Key, $"{count.Value - ListedMax} more keys have the mistake {MistakeNames.Of(count.Key)}."));

    /// <summary>Whether programs expect this name in upper and in lower case, as they do http_proxy.</summary>
    public static bool HasTwoSpellings(string name) => name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);

    /// <param name="allowing">Says how the user allows kinds of mistakes, such as "add --allow plain-text".</param>
    /// <exception cref="LutraException">The change has a mistake that is not allowed.</exception>
    public void Require(SettingsMistakes allowed, Func<SettingsMistakes, string> allowing)
    {
        var refused = Found & ~allowed;
        if (refused == SettingsMistakes.None)
            return;
        var lines = Mistakes.Where(mistake => refused.HasFlag(mistake.Kind)).Select(static mistake => mistake.Text);
        throw new LutraException(
            LutraError.InvalidArgument, string.Join('\n', lines.Append($"Nothing was written. If this is intended, {allowing(refused)}")));
    }

    /// <param name="beside">Stored keys outside the destination that belong to the same settings.</param>
    public ChangeReview Add(ReviewedChange change, IEnumerable<ReviewedKey>? beside = null)
    {
        var withNeighbours = change with { Kept = [.. change.Kept, .. beside ?? []] };
        CheckSecrets(withNeighbours);
        CheckSpellings(withNeighbours);
        if (source != ChangeSource.Author && change.Replaced.Count > 0)
            CheckLists(change);
        return this;
    }

    public void Add(SettingsMistakes kind, string text)
    {
        Found |= kind;
        counts[kind] = counts.GetValueOrDefault(kind) + 1;
        if (counts[kind] <= ListedMax)
            listed.Add(new Mistake(kind, text));
    }

    private void CheckSecrets(ReviewedChange change)
    {
        var (written, replaced, unchanged, kept) = change;

        // A setting also replaces the other spellings of its name, unless the change sets those too.
        var names = written.Select(static key => key.Name).ToHashSet(StringComparer.Ordinal);
        var oldSecrets = BySpelling(replaced.Where(static key => key.Secret is not null));
        var pairs = written.Select(key => (Key: key, Old: oldSecrets[SettingNames.Spelling(key.Name)]
            .FirstOrDefault(old => old.Name == key.Name || !names.Contains(old.Name)))).ToList();

        // A rotation only replaces secrets, and leaves none of the change's with the old key. Another environment's file changes more.
        var mayRotate = source == ChangeSource.Author && replaced.Count == written.Count
            && pairs.TrueForAll(static pair => pair is { Key.Secret: not null, Old: not null });
        var (usual, remaining) = (KeyIdsOf([.. replaced, .. unchanged, .. kept]), KeyIdsOf([.. written, .. unchanged]));
        var rotated = pairs.Where(pair => mayRotate && KeyIdOf(pair.Old) is { } id && !remaining.Contains(id));
        var accepted = usual.Union(KeyIdsOf(rotated.Select(static pair => pair.Key))).ToHashSet(StringComparer.Ordinal);
        RotatesTo = accepted.Except(usual).FirstOrDefault();
        Predicate<ReviewedKey> hasReaders = source switch
        {
            ChangeSource.Import => JoinsStoredSecrets(change),
            ChangeSource.CopyOfMissing => _ => kept.Count > 0,
            _ => _ => usual.Count > 0,
        };
        var remedy = source switch
        {
            ChangeSource.CopyOfMissing => "Put a value there that is encrypted for their key, and copy again.",
            ChangeSource.Author => "Encrypt it for their key, or rotate the key in a change of its own.",
            _ => "Encrypt it for their key.",
        };
        foreach (var (key, old) in pairs.Where(static pair => (pair.Key.Secret ?? pair.Old?.Secret) is not null))
        {
            var id = KeyIdOf(key);
            if (key.Secret is null)
                Add(SettingsMistakes.PlainText, key, "is encrypted in the store, but its new value is plain text. Encrypt it first.");
            else if (id is null && (source != ChangeSource.Import || replaced.Count + kept.Count > 0))
                Add(SettingsMistakes.MalformedSecret, key, "is a malformed secret, which no program can decrypt.");
            else if (id is not null && !accepted.Contains(id) && (hasReaders(key) || KeyIdOf(old) is not null))
                Add(SettingsMistakes.OtherKey, key, $"{ForOtherKey} {remedy}");
        }
    }

    /// <summary>
    /// Tells whether a key's application has a secret that stays. The application is the outermost folder that has a value of its own,
    /// because one with only folders, such as <c>apps/</c>, may hold several.
    /// </summary>
    private static Predicate<ReviewedKey> JoinsStoredSecrets(ReviewedChange change)
    {
        var folders = change.Written.Concat(change.Unchanged).Concat(change.Kept)
            .Select(static key => key.Name[..(key.Name.AsSpan().TrimEnd("/:").LastIndexOfAny('/', ':') + 1)])
            .ToHashSet(StringComparer.Ordinal);
        var withSecrets = change.Kept.Where(static key => KeyIdOf(key) is not null).Select(ApplicationOf).OfType<string>().ToHashSet();
        return key => ApplicationOf(key) is { } application && withSecrets.Contains(application);

        string? ApplicationOf(ReviewedKey key) => Enumerable.Range(1, key.Name.Length).Where(end => key.Name[end - 1] is '/' or ':')
            .Take(SettingsNode.DepthMax).Select(end => key.Name[..end]).FirstOrDefault(folders.Contains);
    }

    private void CheckSpellings(ReviewedChange change)
    {
        var existing = change.Replaced.Select(static key => key.Name).ToHashSet(StringComparer.Ordinal);
        var spellings = BySpelling(change.Kept);

        // An import may have data, whose ids can differ only in case.
        var sameName = source == ChangeSource.Import ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        foreach (var key in change.Written.Where(key => !existing.Contains(key.Name) && !HasTwoSpellings(key.Name)))
        {
            if (spellings[SettingNames.Spelling(key.Name)].FirstOrDefault(other => !other.Name.Equals(key.Name, sameName)) is { } other)
                Add(SettingsMistakes.OtherSpelling, key, $"is another spelling of {SettingNames.Quote(other.Name)}. Only one can apply.");
        }
    }

    private void CheckLists(ReviewedChange change)
    {
        // Numbers that do not begin with 0 are ids, such as those of users.
        var lists = change.Written.Concat(change.Unchanged)
            .SelectMany(static key => ListsOf(key.Name).Where(list => key.Name.AsSpan(list.Length) is ['0'] or ['0', '/' or ':', ..]))
            .ToHashSet(StringComparer.Ordinal);
        foreach (var remains in change.Kept.GroupBy(key => ListsOf(key.Name).FirstOrDefault(lists.Contains), StringComparer.Ordinal))
        {
            if (remains.Key is not { } list)
                continue;
            var old = SettingNames.QuoteFirst([.. remains.Select(static key => key.Name)]);
            Add(SettingsMistakes.MixedList, $"The list {SettingNames.Quote(list[..^1])} keeps old elements beside the new ones: {old}.");
        }
    }

    private void Add(SettingsMistakes kind, ReviewedKey key, string predicate) =>
        Add(kind, $"{(key.Line > 0 ? $"Line {key.Line}: " : "")}{SettingNames.Quote(key.Name)} {predicate}");

    private static ILookup<string, ReviewedKey> BySpelling(IEnumerable<ReviewedKey> keys) =>
        keys.ToLookup(static key => SettingNames.Spelling(key.Name), StringComparer.OrdinalIgnoreCase);

    private static string? KeyIdOf(ReviewedKey? key) => key?.Secret is { } secret ? SecretForm.KeyIdOf(secret) : null;

    private static HashSet<string> KeyIdsOf(IEnumerable<ReviewedKey> keys) => [.. keys.Select(KeyIdOf).OfType<string>()];

    /// <summary>The prefixes that a number follows in this name, outermost first: <c>Hosts/</c> for <c>Hosts/2/Port</c>.</summary>
    private static IEnumerable<string> ListsOf(string name) =>
        Number().Matches(name).Take(NestedListsMax).Select(number => name[..number.Index]);

    [GeneratedRegex(@"(?<=[/:])[0-9]+(?=[/:]|\z)")]
    private static partial Regex Number();
}
