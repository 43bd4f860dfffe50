using System.Text;
using Lutra.Abstractions;
using Lutra.Abstractions.Coordination;
using Lutra.Abstractions.Documents;
using Lutra.Abstractions.History;
using Lutra.Abstractions.Transactions;
using Lutra.Server.Diffs;

namespace Lutra.Server.Copies;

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

    private CopyPlan(ILutraClient store, CopyRequest request, Revision revision)
    {
        this.store = store;
        this.request = request;
        Revision = revision;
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
        var isOneNewKey = !request.IsPrefix && destination.Count == 0;
        plan.Plan(originals, destination, isOneNewKey ? await plan.ReadNeighboursAsync(originals[0], cancellationToken) : []);
        return plan;
    }

    /// <returns>The revision; null, with nothing written, if one of the keys has changed since it was read.</returns>
    public async Task<Revision?> TryApplyAsync(bool overwrites, CancellationToken cancellationToken)
    {
        if (Overwritten > 0 && !overwrites)
            throw Refusal("The destination has keys with other values, and overwriting was not chosen. Nothing was written.");
        try
        {
            return writes.Count == 0 ? Revision : await AtomicWrite.TryAsync(store, [.. guards], [.. writes], cancellationToken);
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
            notes.Add("The destination cannot be read as a whole, so old elements of lists may stay without a note.");
            var targets = new KeyRange(request.TargetOf(originals[0]), RangePager.KeyAfter(request.TargetOf(originals[^1])));
            return await ReadAsync(targets, "destination", StoredSettings.KeysMax, cancellationToken);
        }
    }

    /// <summary>The keys that will stand beside the copy of a single key.</summary>
    private async Task<IEnumerable<ReviewedKey>> ReadNeighboursAsync(KeyValue original, CancellationToken cancellationToken)
    {
        var stored = await StoredNames.BesideAsync(store, [new ReviewedKey(Encoding.UTF8.GetString(request.To.Span))], cancellationToken);
        if (!request.Moves)
            return stored;

        // A move within a list does not extend it.
        var source = original.KeyText();
        return stored.Where(key => key.Name != source && !ChangeReview.ListsOf(key.Name).Intersect(ChangeReview.ListsOf(source)).Any());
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
        var leased = source.FindAll(key => key.Lease != 0);

        // Locks and registrations belong to the programs that use the source. They may also come and go during the preview.
        if (leased.Count > 0 && request is { IsPrefix: true, Moves: false })
        {
            notes.Add($"Keys with a lease are not copied: {Describe(leased)}.");
            return source.FindAll(key => key.Lease == 0);
        }

        if (leased.Count > 0)
            notes.Add($"Keys keep their lease, and will also expire under the new name: {Describe(leased)}.");
        guards.Add(new Compare(request.Source, CompareTarget.ModRevision, CompareResult.Less, Revision.Next.Value));
        return source;
    }

    private void Plan(List<KeyValue> originals, List<KeyValue> destination, IEnumerable<ReviewedKey> neighbours)
    {
        var existingKeys = destination.ConvertAll(each => each.Key);
        var copies = new List<KeyValue>();
        foreach (var original in originals)
        {
            var copy = new KeyValue(request.TargetOf(original), original.Value, default, default, default, original.Lease);
            var existing = existingKeys.BinarySearch(copy.Key, StoredSettings.KeyOrder) is >= 0 and var index ? destination[index] : null;
            guards.Add(AtomicWrite.IsAt(original.Key, original.ModRevision.Value));
            guards.Add(AtomicWrite.IsAt(copy.Key, existing?.ModRevision.Value ?? 0));
            var isLeftOut = request.OnlyMissing && existing is not null;
            if (!isLeftOut)
                copies.Add(copy);
            if (isLeftOut || RevertStep.HaveSameContent(existing, copy))
            {
                Unchanged++;
                continue;
            }

            changes.Add(new KeyDifference(existing, copy));
            writes.Add(new PutOperation(copy.Key, copy.Value, copy.Lease));
        }

        Review(copies, destination, neighbours);
        RefuseOrderedKeys([.. originals, .. changes.Select(change => change.Before).OfType<KeyValue>()]);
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

    private void Review(List<KeyValue> copies, List<KeyValue> destination, IEnumerable<ReviewedKey> neighbours)
    {
        var targets = new SortedSet<ReadOnlyMemory<byte>>(copies.Select(copy => copy.Key), StoredSettings.KeyOrder);
        var byIsTarget = destination.ToLookup(key => targets.Contains(key.Key), ReviewedKey.Of);
        ReviewedKey[] kept = [.. byIsTarget[false], .. neighbours];
        var review = ChangeReview.Of(copies.ConvertAll(ReviewedKey.Of), [.. byIsTarget[true]], kept, request.OnlyMissing);
        notes.AddRange(review.Notes);
    }

    /// <summary>Locks and state machines order their keys by revision, which a copy does not keep.</summary>
    private static void RefuseOrderedKeys(List<KeyValue> keys)
    {
        if (keys.Find(key => LockQueue.IsEntry(key.Key.Span[(key.Key.Span.LastIndexOf((byte)'/') + 1)..], key.Lease)) is { } entry)
            throw Refusal($"{Describe([entry])} belongs to a lock or an election. Stop its holder first, or choose keys beside it.");
        var steps = StateMachineKeys.LeaveOut(keys.Select(key => new RevertStep(new KeyDifference(key, null), UndoAction.Restore, 0)));
        if (steps.Select(step => step.StateMachine).OfType<string>().FirstOrDefault() is { } machine)
            throw Refusal($"{SettingNames.Quote(machine)} is a state machine, whose log cannot be written again. Choose keys beside it.");
    }

    private static long SizeOf(IEnumerable<KeyValue> keys) => keys.Sum(each => (long)each.Key.Length + each.Value.Length);

    private static string Describe(List<KeyValue> keys) =>
        SettingNames.Quote(Encoding.UTF8.GetString(keys[0].Key.Span)) + (keys.Count > 1 ? $" and {keys.Count - 1} more" : "");

    private static LutraException Refusal(string reason) => new(LutraError.InvalidArgument, reason);
}
