using Lutra.Abstractions.History;
using Lutra.Abstractions.Keys;
using Lutra.Recipes.Keys;
using Lutra.Recipes.Transactions;
using Lutra.Settings.Documents;
using Lutra.Settings.Review;

namespace Lutra.Settings.Copies;

/// <summary>The writes that copy or move keys, for review before they are applied as one revision.</summary>
internal sealed class CopyPlan
{
    private const string SizeAdvice = "Nothing was written. Take one subfolder at a time, or export the keys and import them renamed.";

    private readonly ILutraClient store;
    private readonly CopyRequest request;
    private readonly List<KeyDifference> changes = [];
    private readonly List<Compare> guards = [];
    private readonly List<Operation> writes = [];
    private readonly List<string> notes = [];
    private readonly List<string> leftOut = [];

    private CopyPlan(ILutraClient store, CopyRequest request, Revision revision)
    {
        this.store = store;
        this.request = request;
        Revision = revision;
        Review = new ChangeReview(request.OnlyMissing ? ChangeSource.CopyOfMissing : ChangeSource.Copy, request.FindYamlFault);
    }

    /// <summary>The revision that was read. The same request at this revision gives the same plan.</summary>
    public Revision Revision { get; private set; }

    /// <summary>The number of keys in the source; 0 if it does not exist.</summary>
    public int SourceKeys { get; private set; }

    /// <summary>The keys to write, followed by those to delete.</summary>
    public IReadOnlyList<KeyDifference> Changes => changes;

    /// <summary>How many keys of the destination would lose their value or lease.</summary>
    public int Overwritten => changes.Count(change => change is { Before: not null, After: not null });

    /// <summary>How many keys of the destination already equal their original, or stay because only missing ones are copied.</summary>
    public int Unchanged { get; private set; }

    /// <summary>The missing keys that are not copied, because they would change what the destination's settings mean.</summary>
    public IReadOnlyList<string> LeftOut => leftOut;

    public ChangeReview Review { get; }

    /// <summary>With an idempotency key, the same plan can be applied again, and gets the first result.</summary>
    public WriteOptions WriteOptions { get; set; }

    /// <summary>Sentences that belong to the preview.</summary>
    public IReadOnlyList<string> Notes => notes;

    /// <param name="at">None: the current revision.</param>
    /// <exception cref="LutraException">The request is too large or unsafe. The message has advice.</exception>
    public static async Task<CopyPlan> CreateAsync(
        ILutraClient store, CopyRequest request, Revision at, CancellationToken cancellationToken)
    {
        if (request.Fault() is { } fault)
            throw Refusal(fault);
        var plan = new CopyPlan(store, request, at);
        var originals = plan.Choose(await plan.ReadAsync(request.Source, "source", SettingsDocument.KeysMax, cancellationToken));
        if (originals.Count == 0)
            return plan;
        var destination = await plan.ReadDestinationAsync(originals, cancellationToken);
        plan.Plan(originals, destination, await plan.ReadNeighboursAsync(originals, cancellationToken));
        return plan;
    }

    /// <returns>The revision; null, with nothing written, if one of the keys has changed since it was read.</returns>
    public async Task<Revision?> TryApplyAsync(bool overwrites, SettingsMistakes allowed, CancellationToken cancellationToken)
    {
        if (Overwritten > 0 && !overwrites)
            throw Refusal("The destination has keys with other values, and overwriting was not chosen. Nothing was written.");
        Review.Require(allowed, static kinds => $"allow: {MistakeNames.Of(kinds)}");
        try
        {
            return writes.Count == 0
                ? Revision
                : await AtomicWrite.TryAsync(store, [.. guards], [.. writes], WriteOptions, cancellationToken);
        }
        catch (LutraException refused) when (refused.Error == LutraError.TooLarge)
        {
            throw new LutraException(refused.Error, $"{refused.Message.TrimEnd('.')}. {SizeAdvice}", refused);
        }
    }

    /// <summary>The review wants the whole destination, but the copy needs only the keys from its first target to its last.</summary>
    private async Task<List<KeyValue>> ReadDestinationAsync(List<KeyValue> originals, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(request.Destination, "destination", StoredSettings.KeysMax, cancellationToken);
        }
        catch (LutraException refused) when (refused.Error is LutraError.TooLarge or LutraError.Denied)
        {
            notes.Add("The destination cannot be read as a whole, so only a part of it was reviewed.");
            var targets = new KeyRange(request.TargetOf(originals[0]), RangePager.KeyAfter(request.TargetOf(originals[^1])));
            return await ReadAsync(targets, "destination", StoredSettings.KeysMax, cancellationToken);
        }
    }

    /// <summary>The keys outside the destination that belong to the same settings.</summary>
    private async Task<List<ReviewedKey>> ReadNeighboursAsync(List<KeyValue> originals, CancellationToken cancellationToken)
    {
        var (folder, target) = (request.SettingsFolder(), request.TargetText);
        var hasSecrets = originals.Exists(static key => ReviewedKey.Of(key).Secret is not null);
        if ((folder == target && request.IsPrefix) || !(hasSecrets || request.OnlyMissing))
            return [];
        var stored = await StoredNeighbours.ReadAsync(store, folder, hasSecrets, Revision, cancellationToken);
        return stored.FindAll(key => request.IsPrefix ? !key.Name.StartsWith(target, StringComparison.Ordinal) : key.Name != target);
    }

    private async Task<List<KeyValue>> ReadAsync(KeyRange range, string name, int keysMax, CancellationToken cancellationToken)
    {
        var found = new List<KeyValue>();
        await foreach (var page in new RangePager(store).PagesAsync(new RangeOperation(range, Revision: Revision), cancellationToken))
        {
            Revision = page.Revision;
            found.AddRange(page.KeyValues);
            if (found.Count <= keysMax && SizeOf(found) <= SettingsDocument.SizeBytesMax)
                continue;
            var limit = found.Count > keysMax ? $"{keysMax} keys" : $"{SettingsDocument.SizeBytesMax >> 20} MiB";
            throw new LutraException(LutraError.TooLarge, $"The {name} has more than {limit}, too much for one revision. {SizeAdvice}");
        }

        return found;
    }

    private List<KeyValue> Choose(List<KeyValue> source)
    {
        SourceKeys = source.Count;
        if (request is { IsPrefix: true, Moves: false })
            return ChooseOfFolder(source);
        RefuseOrderedKeys(source);
        if (!request.Moves && source.Exists(static key => KeyKinds.Of(key) == KeyKind.Record))
            throw Refusal($"{Describe(source)} is the record of a service, which a copy never carries. To give it another name, move it.");
        var leased = source.FindAll(key => key.Lease != 0);
        if (leased.Count > 0)
            notes.Add($"Keys keep their lease, and will also expire under the new name: {Describe(leased)}.");
        guards.Add(new Compare(request.Source, CompareTarget.ModRevision, CompareResult.Less, Revision.Next.Value));
        return source;
    }

    /// <summary>Leaves out what belongs to the programs that use the source. Their keys may also come and go during the preview.</summary>
    private List<KeyValue> ChooseOfFolder(List<KeyValue> source)
    {
        RefuseOrderedKeys(source.FindAll(static key => key.Lease == 0));
        var byReason = source.ToLookup(key => KeyKinds.Of(key) switch
        {
            KeyKind.Record => "The records of services are not copied",
            _ when key.Lease != 0 => "Keys with a lease are not copied",
            KeyKind.Binary when request.OnlyMissing => "Binary values are no settings, and are not copied",
            _ => null,
        });
        foreach (var skipped in byReason.Where(static group => group.Key is not null))
        {
            var names = new KeyNames();
            foreach (var key in skipped)
                names.Add(key.Key.Span);
            notes.Add(names.Sentence(skipped.Key!)!);
        }

        return [.. byReason[null]];
    }

    private void Plan(List<KeyValue> originals, List<KeyValue> destination, List<ReviewedKey> neighbours)
    {
        var existingKeys = destination.ConvertAll(each => each.Key);
        var settings = destination.FindAll(static key => StoredSettings.IsSetting(key));
        var names = settings.Select(static key => key.KeyText()).Concat(neighbours.Select(static key => key.Name));
        var shape = request.OnlyMissing ? new SettingsShape(request.SettingsFolder(), names) : null;
        var equal = new List<KeyValue>();
        foreach (var original in originals)
        {
            var copy = new KeyValue(request.TargetOf(original), original.Value, default, default, default, original.Lease);
            var existing = existingKeys.BinarySearch(copy.Key, StoredSettings.KeyOrder) is >= 0 and var index ? destination[index] : null;
            guards.Add(AtomicWrite.IsAt(original.Key, original.ModRevision.Value));
            guards.Add(AtomicWrite.IsAt(copy.Key, existing?.ModRevision.Value ?? 0));
            if (existing is not null && (request.OnlyMissing || RevertStep.HaveSameContent(existing, copy)))
            {
                Unchanged++;
                if (!request.OnlyMissing)
                    equal.Add(existing);
            }
            else if (StoredSettings.IsSetting(copy) && shape?.TryAdd(copy.KeyText()) is { } harm)
            {
                leftOut.Add(copy.KeyText());
                notes.Add($"{SettingNames.Quote(copy.KeyText())} is left out, because it would {harm}.");
            }
            else
            {
                changes.Add(new KeyDifference(existing, copy));
                writes.Add(new PutOperation(copy.Key, copy.Value, copy.Lease));
            }
        }

        // The original of a move no longer has its name, but shows which key of secrets the readers have.
        var moved = originals.Where(_ => request.Moves).Select(static key => key.KeyText()).ToHashSet(StringComparer.Ordinal);
        var kept = settings.Except([.. equal, .. changes.Select(static change => change.Before).OfType<KeyValue>()]);
        var beside = neighbours.Select(key => moved.Contains(key.Name) ? key with { Name = "" } : key);
        Review.Add(ReviewedChange.Of(changes, equal, kept), beside);
        RefuseOrderedKeys([.. changes.Select(change => change.Before).OfType<KeyValue>()]);
        var sizeBytes = SizeOf(changes.Select(change => change.After!)) + guards.Sum(guard => guard.Range.From.Length);
        if (request.Moves)
        {
            changes.AddRange(originals.Select(original => new KeyDifference(original, null)));
            writes.Add(new DeleteOperation(request.Source));
        }

        // A client cannot ask a server for its limit.
        if (sizeBytes > LutraLimits.RequestSizeBytesMax)
            notes.Add($"The request has over {sizeBytes >> 10} KiB, so the server will refuse it unless its limit was raised.");
        else if (!changes.All(new RevertPage().TryAdd))
            notes.Add("These values are so large that an undo would take several revisions.");
    }

    /// <summary>Locks and state machines order their keys by revision, which a copy does not keep.</summary>
    private static void RefuseOrderedKeys(List<KeyValue> keys)
    {
        if (keys.Select(static key => KeyKinds.MachineOf(key)).FirstOrDefault(static prefix => prefix is not null) is { } machine)
            throw Refusal($"{SettingNames.Quote(machine)} is a state machine, whose log cannot be written again. Choose keys beside it.");
        if (keys.Find(static key => KeyKinds.Of(key) == KeyKind.Lock) is { } entry)
            throw Refusal($"{Describe([entry])} belongs to a lock or an election. Wait until it is gone, or choose keys beside it.");
    }

    private static long SizeOf(IEnumerable<KeyValue> keys) => keys.Sum(each => (long)each.Key.Length + each.Value.Length);

    private static string Describe(List<KeyValue> keys) => SettingNames.QuoteFirst(keys[0].KeyText(), keys.Count);

    private static LutraException Refusal(string reason) => new(LutraError.InvalidArgument, reason);
}
