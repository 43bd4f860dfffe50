using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <param name="Text">A sentence that names keys, but quotes no value.</param>
internal sealed record Mistake(SettingsMistakes Kind, string Text);

/// <summary>
/// Finds the mistakes in a change of settings that show without a private key. Each stops the write, so a finding must be exact: what
/// people often intend is no mistake.
/// </summary>
/// <param name="findYamlFault">Null in a program that has no YAML library.</param>
internal sealed class ChangeReview(ChangeSource source, FaultFinder? findYamlFault)
{
    // Of each kind, so that many of one cannot hide a plain password.
    private const int ListedMax = 20;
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

    private bool IsAuthored => source is ChangeSource.Document or ChangeSource.Edit;

    /// <summary>Reviews the edit of one key. Only a secret is compared with the keys beside it.</summary>
    public static async Task<ChangeReview> OfEditAsync(
        ILutraClient store, KeyDifference edit, FaultFinder? findYamlFault, CancellationToken cancellationToken)
    {
        var change = ReviewedChange.Of([edit], [], []);
        var (name, secret, _) = change.Written[0];
        var beside = secret is null
            ? []
            : await StoredNeighbours.ReadAsync(store, StoredNeighbours.FolderOf(name), withSecrets: true, default, cancellationToken)
                .ConfigureAwait(false);
        return new ChangeReview(ChangeSource.Edit, findYamlFault).Add(change, beside.Where(key => key.Name != name));
    }

    /// <summary>Whether programs expect this name in upper and in lower case, as they do http_proxy.</summary>
    public static bool HasTwoSpellings(string name) => name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);

    /// <param name="allowing">Says how the user allows kinds of mistakes, such as "add --allow plain-text".</param>
    /// <param name="pruning">Says how the user prunes, if the change can.</param>
    /// <exception cref="LutraException">The change has a mistake that is not allowed.</exception>
    public void Require(SettingsMistakes allowed, Func<SettingsMistakes, string> allowing, string? pruning = null)
    {
        var refused = Found & ~allowed;
        if (refused == SettingsMistakes.None)
            return;
        var lines = Mistakes.Where(mistake => refused.HasFlag(mistake.Kind)).Select(static mistake => mistake.Text);

        // Allowing both spellings would stop their readers.
        var orPrune = pruning is null ? "" : $", or {pruning}, which deletes all settings that the file lacks";
        var renaming = refused.HasFlag(SettingsMistakes.OtherSpelling) ? $" To rename a setting, delete its old key first{orPrune}." : "";
        var others = refused & ~SettingsMistakes.OtherSpelling;
        var intending = others == SettingsMistakes.None ? "" : $" If this is intended, {allowing(others)}";
        throw new LutraException(LutraError.InvalidArgument, string.Join('\n', lines.Append($"Nothing was written.{renaming}{intending}")));
    }

    /// <param name="beside">Stored keys outside the destination that belong to the same settings.</param>
    public ChangeReview Add(ReviewedChange change, IEnumerable<ReviewedKey>? beside = null)
    {
        CheckSecrets(change with { Kept = [.. change.Kept, .. beside ?? []] });
        foreach (var each in change.Changes.Where(each => IsAuthored || each.Before is not null))
        {
            if (ValueSyntax.FaultOf(each, findYamlFault) is { } fault)
                Add(SettingsMistakes.Syntax, new ReviewedKey(each.After!.KeyText()), fault);
        }

        if (source == ChangeSource.Document)
            CheckSpellings(change);
        return this;
    }

    /// <summary>Reviews the keys that the nulls of a document delete. Files often have a null in the place of a password.</summary>
    public ChangeReview AddNulled(IEnumerable<KeyValue> deleted)
    {
        foreach (var key in deleted.Select(ReviewedKey.Of).Where(static key => key.Secret is not null))
            Add(SettingsMistakes.PlainText, key, "is encrypted in the store, and a null would delete it. Leave the null out.");
        return this;
    }

    /// <summary>For an import, which takes whatever a store can hold as a new key, and so reviews only what it replaces.</summary>
    /// <param name="line">Of the file; 0 if it is not known.</param>
    public void AddReplacement(KeyValue stored, ReadOnlyMemory<byte> value, long line = 0)
    {
        var change = ReviewedChange.Of([new KeyDifference(stored, stored with { Value = value })], [], []);
        Add(change with { Written = [change.Written[0] with { Line = line }] });
    }

    private void CheckSecrets(ReviewedChange change)
    {
        var (_, written, replaced, unchanged, kept) = change;

        // A setting also replaces the other spellings of its name, unless the change sets those too.
        var names = written.Select(static key => key.Name).ToHashSet(StringComparer.Ordinal);
        var oldSecrets = BySpelling(replaced.Where(static key => key.Secret is not null));
        var pairs = written.Select(key => (Key: key, Old: oldSecrets[SettingNames.Spelling(key.Name)]
            .FirstOrDefault(old => old.Name == key.Name || !names.Contains(old.Name)))).ToList();

        // A rotation only replaces secrets, and leaves none of the change's with the old key. Another environment's file changes more.
        var mayRotate = IsAuthored && replaced.Count == written.Count
            && pairs.TrueForAll(static pair => pair is { Key.Secret: not null, Old: not null });
        var (usual, remaining) = (KeyIdsOf([.. replaced, .. unchanged, .. kept]), KeyIdsOf([.. written, .. unchanged]));
        var rotated = pairs.Where(pair => mayRotate && KeyIdOf(pair.Old) is { } id && !remaining.Contains(id));
        var accepted = usual.Union(KeyIdsOf(rotated.Select(static pair => pair.Key))).ToHashSet(StringComparer.Ordinal);
        RotatesTo = accepted.Except(usual).FirstOrDefault();
        var hasReaders = usual.Count > 0 || (source == ChangeSource.CopyOfMissing && kept.Count > 0);
        var remedy = source switch
        {
            ChangeSource.CopyOfMissing => "Put a value there that is encrypted for their key, and copy again.",
            _ when IsAuthored => "Encrypt it for their key, or rotate the key in a change of its own.",
            _ => "Encrypt it for their key.",
        };
        foreach (var (key, old) in pairs.Where(static pair => (pair.Key.Secret ?? pair.Old?.Secret) is not null))
        {
            var id = KeyIdOf(key);
            if (key.Secret is null)
                Add(SettingsMistakes.PlainText, key, "is encrypted in the store, but its new value is plain text. Encrypt it first.");
            else if (id is null)
                Add(SettingsMistakes.MalformedSecret, key, "is a malformed secret, which no program can decrypt.");
            else if (!accepted.Contains(id) && hasReaders)
                Add(SettingsMistakes.OtherKey, key, $"{ForOtherKey} {remedy}");
        }
    }

    private void CheckSpellings(ReviewedChange change)
    {
        var existing = change.Replaced.Select(static key => key.Name).ToHashSet(StringComparer.Ordinal);
        var spellings = BySpelling(change.Kept);
        foreach (var key in change.Written.Where(key => !existing.Contains(key.Name) && !HasTwoSpellings(key.Name)))
        {
            if (spellings[SettingNames.Spelling(key.Name)].FirstOrDefault() is { } other)
                Add(SettingsMistakes.OtherSpelling, key, $"is another spelling of {SettingNames.Quote(other.Name)}. Only one can apply.");
        }
    }

    private void Add(SettingsMistakes kind, ReviewedKey key, string predicate)
    {
        Found |= kind;
        counts[kind] = counts.GetValueOrDefault(kind) + 1;
        if (counts[kind] <= ListedMax)
            listed.Add(new Mistake(kind, $"{(key.Line > 0 ? $"Line {key.Line}: " : "")}{SettingNames.Quote(key.Name)} {predicate}"));
    }

    private static ILookup<string, ReviewedKey> BySpelling(IEnumerable<ReviewedKey> keys) =>
        keys.ToLookup(static key => SettingNames.Spelling(key.Name), StringComparer.OrdinalIgnoreCase);

    private static string? KeyIdOf(ReviewedKey? key) => key?.Secret is { } secret ? SecretForm.KeyIdOf(secret) : null;

    private static HashSet<string> KeyIdsOf(IEnumerable<ReviewedKey> keys) => [.. keys.Select(KeyIdOf).OfType<string>()];
}
