using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Lutra.Abstractions.Keys;
using Lutra.Recipes.Keys;
using Lutra.Recipes.Stores;

namespace Lutra.Recipes.Locks;

/// <summary>
/// The entries of a lock or an election: keys <c>name/lease</c> that are attached to that lease (its id in hexadecimal), as etcd's clients
/// create them. Other keys below the name, such as those of the lock <c>name/other</c> or ordinary data, are no entries.
/// </summary>
internal sealed class LockQueue(ILutraClient client, string name)
{
    // The first read usually suffices. Only unrelated keys below the name need more.
    private const int FirstPage = 2;

    private readonly byte[] prefix = name.Length > 0
        ? Encoding.UTF8.GetBytes($"{ApplicationPrefix.Qualify(client, name)}/")
        : throw new LutraException(LutraError.InvalidArgument, "A lock or an election needs a name.");

    public KeyRange Range => KeyRange.Prefix(prefix);

    public ReadOnlyMemory<byte> KeyOf(long lease) => (byte[])[.. prefix, .. LockKeys.SuffixOf(lease)];

    /// <summary>Whether a key may be an entry. The lease of a deleted key is unknown, so this only checks its form.</summary>
    public bool MayBeEntry(ReadOnlySpan<byte> key) =>
        key.StartsWith(prefix) && long.TryParse(key[prefix.Length..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _);

    /// <summary>The oldest entry. The revision is that of the first page, so that a watch from there misses nothing.</summary>
    public async ValueTask<(KeyValue? Holder, Revision SeenAt)> FirstAsync(bool keysOnly, CancellationToken cancellationToken)
    {
        Revision? seenAt = null;
        await foreach (var (entries, readAt) in ReadAsync(newestFirst: false, default, keysOnly, cancellationToken).ConfigureAwait(false))
        {
            seenAt ??= readAt;
            if (entries is [var holder, ..])
                return (holder, seenAt.Value);
        }

        return (null, seenAt ?? default);
    }

    /// <summary>Reads the entries in the order of their create revisions: the first ones, and then the rest. Either may be none.</summary>
    /// <param name="upTo">Skip entries with higher create revisions; none: all.</param>
    public async IAsyncEnumerable<(ImmutableArray<KeyValue> Entries, Revision ReadAt)> ReadAsync(
        bool newestFirst, Revision upTo, bool keysOnly, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var first = new RangeOperation(
            Range, FirstPage, Sort: SortTarget.CreateRevision, Descending: newestFirst, KeysOnly: keysOnly, MaxCreateRevision: upTo);
        var found = await client.RangeAsync(first, cancellationToken).ConfigureAwait(false);
        if (keysOnly && LackLeases(found.KeyValues))
            found = await client.RangeAsync(first with { KeysOnly = false }, cancellationToken).ConfigureAwait(false);
        HashSet<Revision> seen = [];
        yield return (NewEntries(found.KeyValues), found.Revision);
        if (found.KeyValues.Length < FirstPage)
            yield break;

        // The store would sort the whole range again for each page, so the rest is read in the order of keys. Entries that were created
        // meanwhile are left out, because an earlier one of them could have been missed.
        var newest = upTo == default ? found.Revision : upTo;
        var rest = await RestAsync(keysOnly).ConfigureAwait(false);
        var order = newestFirst ? -1 : 1;
        yield return (NewEntries(rest.OrderBy(each => order * each.CreateRevision.Value)), found.Revision);

        ImmutableArray<KeyValue> NewEntries(IEnumerable<KeyValue> keys) =>
            [.. keys.Where(candidate => IsEntry(candidate) && seen.Add(candidate.CreateRevision))];

        // Ordinary data may have names like those of entries, so only the entries are kept.
        async Task<List<KeyValue>> RestAsync(bool withoutValues)
        {
            var (entries, hasCandidates, hasLeases) = (new List<KeyValue>(), false, false);
            var pager = new RangePager(client) { PinsRevision = false };
            await foreach (var key in pager.KeysAsync(new(Range, KeysOnly: withoutValues), cancellationToken).ConfigureAwait(false))
            {
                if (key.CreateRevision > newest || !MayBeEntry(key.Key.Span))
                    continue;
                (hasCandidates, hasLeases) = (true, hasLeases || key.Lease != 0);
                if (IsEntry(key))
                    entries.Add(key);
            }

            return withoutValues && hasCandidates && !hasLeases ? await RestAsync(withoutValues: false).ConfigureAwait(false) : entries;
        }
    }

    /// <summary>Waits for a change, or until the changes were compacted. In both cases the caller must read again.</summary>
    public async ValueTask WaitForChangeAsync(WatchOperation watch, Func<WatchEvent, bool> isAwaited, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var batch in client.WatchAsync(watch, cancellationToken).ConfigureAwait(false))
            {
                watch.Attempts?.Succeeded();
                if (batch.Events.Any(isAwaited))
                    return;
            }
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            // The change may have been among them.
        }
    }

    // etcd 3.7 omits leases along with the values, and then an entry cannot be told from other data.
    private bool LackLeases(ImmutableArray<KeyValue> keys) =>
        keys.All(static key => key.Lease == 0) && keys.Any(key => MayBeEntry(key.Key.Span));

    private bool IsEntry(KeyValue candidate) => LockKeys.IsEntry(candidate.Key.Span[prefix.Length..], candidate.Lease);
}
