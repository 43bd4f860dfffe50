using System.Text;
using Lutra.Abstractions.Keys;
using Lutra.Recipes.Transactions;
using Lutra.Settings.Review;

namespace Lutra.Settings.Documents;

/// <summary>The writes that make a prefix match a document.</summary>
internal sealed class SettingsPlan
{
    private const int AttemptsMax = 10;

    private readonly StoredSettings stored;
    private readonly SettingsDocument document;
    private readonly FaultFinder? findYamlFault;
    private readonly SortedSet<ReadOnlyMemory<byte>> named = new(StoredSettings.KeyOrder);
    private readonly SortedSet<ReadOnlyMemory<byte>> changed;
    private readonly List<KeyDifference> changes = [];
    private readonly List<KeyValue> kept = [];
    private readonly List<KeyValue> unchanged = [];
    private readonly List<ReviewedKey> written = [];

    /// <param name="prunes">Also delete the keys that the document lacks, unless they have a lease.</param>
    /// <param name="hasWholeLists">A list also loses its surplus elements that have a lease.</param>
    /// <exception cref="LutraException">The document sets a name twice, or pruning looks like an accident.</exception>
    public SettingsPlan(
        StoredSettings stored, SettingsDocument document, bool prunes, FaultFinder? findYamlFault = null, bool hasWholeLists = false)
    {
        if (prunes && document.Settings.Count == 0)
            throw new LutraException(LutraError.InvalidArgument, "The document has no settings, so pruning would delete the whole prefix.");
        if (prunes && stored.Prefix.Length == 0)
            throw new LutraException(LutraError.InvalidArgument, "The prefix is empty, so pruning would delete the rest of the store.");
        (this.stored, this.document, this.findYamlFault) = (stored, document, findYamlFault);
        var names = PlanPuts();
        foreach (var other in stored.Keys.Where(each => !named.Contains(each.Key)))
        {
            // Another spelling of a name, or a leftover of an array, would change what readers make of the document's own settings.
            // An empty value in the place of a section is the leftover of an empty list.
            var path = stored.PathOf(other);
            var isReplaced = prunes || names.ContainsKey(SettingNames.Configuration(path)) || document.IsNull(path)
                || (other.Value.IsEmpty && document.IsSection(path));
            if (document.IsInArray(path) ? other.Lease == 0 || hasWholeLists : other.Lease == 0 && isReplaced)
                changes.Add(new KeyDifference(other, null));
            else
                kept.Add(other);
        }

        changes.Sort(static (left, right) => StoredSettings.KeyOrder.Compare(left.Key, right.Key));
        changed = new(changes.Select(static each => each.Key), StoredSettings.KeyOrder);
        if (changes.Count > LutraLimits.AtomicWriteKeysMax)
            throw new LutraException(
                LutraError.TooLarge, $"This would change {changes.Count} keys; the limit is {LutraLimits.AtomicWriteKeysMax}.");
    }

    /// <summary>In key order. The new versions have no revision yet.</summary>
    public IReadOnlyList<KeyDifference> Changes => changes;

    /// <summary>The keys that stay although the document lacks them.</summary>
    public IReadOnlyList<KeyValue> Kept => kept;

    /// <summary>The keys of the document that have a lease. They keep it.</summary>
    public IEnumerable<KeyValue> Expiring => stored.AllKeys.Where(each => each.Lease != 0 && named.Contains(each.Key));

    /// <summary>How many keys already have the document's value.</summary>
    public int Unchanged => unchanged.Count;

    /// <summary>Whoever writes the plan must first require that this has found no mistake.</summary>
    public ChangeReview Review => field ??= new ChangeReview(ChangeSource.Document, findYamlFault)
        .Add(ReviewedChange.Of(changes, unchanged, kept) with { Written = written })
        .AddNulled(changes.Where(each => each.After is null && document.IsNull(stored.PathOf(each.Before!))).Select(each => each.Before!));

    /// <summary>Writes the changes as one revision.</summary>
    /// <returns>The prefix after it; null, with nothing written, if a key was changed, created or deleted since it was read.</returns>
    public async Task<StoredSettings?> WriteAsync(ILutraClient store, CancellationToken cancellationToken)
    {
        var now = stored;
        for (var attempt = 0; attempt < AttemptsMax && Guarded(now).SequenceEqual(Guarded(stored)); attempt++)
        {
            if (await TryWriteAsync(store, now, default, cancellationToken).ConfigureAwait(false) is { } after)
                return after;
            now = await StoredSettings.ReadAsync(store, stored.Prefix, default, default, cancellationToken, document)
                .ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Sends one transaction, which depends only on this plan and on <paramref name="now"/>.</summary>
    /// <returns>The prefix after it; null, with nothing written, if the prefix is no longer in that state.</returns>
    public async Task<StoredSettings?> TryWriteAsync(
        ILutraClient store, StoredSettings now, WriteOptions options, CancellationToken cancellationToken)
    {
        if (changes.Count == 0)
            return now;

        // The compare of the range notices puts, and those of the keys notice deletions.
        var written = await AtomicWrite.TryAsync(
            store,
            [
                new Compare(now.Range, CompareTarget.ModRevision, CompareResult.Less, now.Revision.Next.Value),
                .. Guarded(now).Select(static each => AtomicWrite.IsAt(each.Key, each.ModRevision.Value)),
            ],
            [.. changes.Select(OperationOf)],
            options,
            cancellationToken).ConfigureAwait(false);
        return written is { } revision ? After(now, revision) : null;
    }

    private static Operation OperationOf(KeyDifference change) => change.After is { } after
        ? new PutOperation(after.Key, after.Value, IgnoreLease: after.Lease != 0)
        : new DeleteOperation(KeyRange.Single(change.Key));

    // Registrations under the prefix may come and go while somebody reads the preview.
    private IEnumerable<KeyValue> Guarded(StoredSettings state) =>
        state.AllKeys.Where(each => each.Lease == 0 || named.Contains(each.Key) || changed.Contains(each.Key));

    private StoredSettings After(StoredSettings before, Revision revision)
    {
        var written = changes.Where(static each => each.After is not null)
            .Select(each => each.After! with { CreateRevision = each.Before?.CreateRevision ?? revision, ModRevision = revision });
        return new StoredSettings(before.Prefix, revision, before.AllKeys.Where(each => !changed.Contains(each.Key)).Concat(written));
    }

    /// <returns>The document's names in .NET's configuration.</returns>
    private Dictionary<string, (long Line, bool IsNew)> PlanPuts()
    {
        // A variable does not tell how its key is spelled: a_b also stands for a stored a-b.
        var existing = stored.AllKeys.ToLookup(each => Identity(stored.PathOf(each)), StringComparer.Ordinal);
        var names = new Dictionary<string, (long Line, bool IsNew)>(StringComparer.OrdinalIgnoreCase);
        var lines = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var setting in document.Settings)
        {
            var (identity, name) = (Identity(setting.Path), SettingNames.Configuration(setting.Path));
            var before = existing[identity].MaxBy(each => stored.PathOf(each) == setting.Path);
            if (!lines.TryAdd(identity, setting.Line))
                throw Duplicate(setting, lines[identity]);

            // Names may differ only in case where that is usual, as in http_proxy and HTTP_PROXY, or if the store already has both.
            var isCaseSensitive = document.IsEnvironment || ChangeReview.HasTwoSpellings(name);
            if (!names.TryAdd(name, (setting.Line, before is null)) && !isCaseSensitive && (before is null || names[name].IsNew))
                throw Duplicate(setting, names[name].Line);
            PlanPut(setting, before);
        }

        return names;

        string Identity(string path) => document.IsEnvironment ? SettingNames.Variable(path) : path;

        static LutraException Duplicate(Setting setting, long first) => SettingsDocument.Fault(
            setting.Line, $"{SettingNames.Quote(setting.Path)} is already set on line {first}, in another spelling.");
    }

    private void PlanPut(Setting setting, KeyValue? before)
    {
        var key = before?.Key ?? Encoding.UTF8.GetBytes(stored.Prefix + setting.Path);
        if (key.Length is 0 or > LutraLimits.KeySizeBytesMax)
            throw SettingsDocument.Fault(setting.Line, $"a key must have 1 to {LutraLimits.KeySizeBytesMax} bytes, not {key.Length}.");
        named.Add(key);
        var (value, version) = (Encoding.UTF8.GetBytes(setting.Value), (before?.Version ?? 0) + 1);
        if (before is not null && before.Value.Span.SequenceEqual(value))
        {
            unchanged.Add(before);
            return;
        }

        var after = new KeyValue(key, value, default, default, version, before?.Lease ?? 0);
        if (KeyKinds.Of(after) is not KeyKind.Text and var kind)
        {
            var proof = kind == KeyKind.Binary ? "a byte below 9" : "the format of a service's record, a state machine or a lock";
            throw SettingsDocument.Fault(
                setting.Line, $"{SettingNames.Quote(setting.Path)} has {proof}, so its readers would skip it. Encode its value.");
        }

        changes.Add(new KeyDifference(before, after));
        written.Add(ReviewedKey.Of(after) with { Line = setting.Line });
    }
}
