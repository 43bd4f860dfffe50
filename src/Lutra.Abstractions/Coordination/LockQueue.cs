using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Lutra.Abstractions.Coordination;

/// <summary>
/// The entries of a lock or an election: keys <c>name/lease</c> that are attached to that lease (its id in hexadecimal), as etcd's clients
/// create them. Other keys below the name, such as those of the lock <c>name/other</c> or ordinary data, are no entries.
/// </summary>
internal sealed class LockQueue(ILutraClient client, string name)
{
    // The first read usually suffices. Only many unrelated keys below the name need more.
    private const int FirstPage = 2;
    private const int KeysPerPage = 1000;
    private const int ValuesPerPage = 20;

    private readonly byte[] prefix = name.Length > 0
        ? Encoding.UTF8.GetBytes($"{ApplicationPrefix.Qualify(client, name)}/")
        : throw new LutraException(LutraError.InvalidArgument, "A lock or an election needs a name.");

    public KeyRange Range => KeyRange.Prefix(prefix);

    /// <param name="suffix">The key without the name and its slash.</param>
    public static bool IsEntry(ReadOnlySpan<byte> suffix, long lease) => lease != 0 && suffix.SequenceEqual(SuffixOf(lease));

    public ReadOnlyMemory<byte> KeyOf(long lease) => (byte[])[.. prefix, .. SuffixOf(lease)];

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

    /// <summary>Reads the entries page by page in the order of their create revisions. A page may contain none.</summary>
    /// <param name="upTo">Skip entries with higher create revisions; none: all.</param>
    public async IAsyncEnumerable<(ImmutableArray<KeyValue> Entries, Revision ReadAt)> ReadAsync(
        bool newestFirst, Revision upTo, bool keysOnly, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var page = new RangeOperation(
            Range, FirstPage, Sort: SortTarget.CreateRevision, Descending: newestFirst, KeysOnly: keysOnly, MaxCreateRevision: upTo);
        HashSet<Revision> seen = [];
        var hasSeenLease = false;
        while (true)
        {
            var found = await client.RangeAsync(page, cancellationToken: cancellationToken).ConfigureAwait(false);

            // etcd 3.7 omits leases along with the values, and then an entry cannot be told from other data.
            hasSeenLease |= found.KeyValues.Any(static candidate => candidate.Lease != 0);
            if (page.KeysOnly && !hasSeenLease && found.KeyValues.Any(candidate => MayBeEntry(candidate.Key.Span)))
            {
                page = page with { KeysOnly = false, Limit = Math.Min(page.Limit, ValuesPerPage) };
                continue;
            }

            yield return ([.. found.KeyValues.Where(candidate => IsEntry(candidate) && seen.Add(candidate.CreateRevision))], found.Revision);
            if (found.KeyValues.Length < page.Limit)
                yield break;

            // Continues at the last revision, not after it: a transaction may have created more keys than fit in the page.
            var last = found.KeyValues[^1].CreateRevision;
            var isStuck = last == (newestFirst ? page.MaxCreateRevision : page.MinCreateRevision);
            page = page with
            {
                Limit = isStuck ? page.Limit * 2 : Math.Max(page.Limit, page.KeysOnly ? KeysPerPage : ValuesPerPage),
                MaxCreateRevision = newestFirst ? last : upTo,
                MinCreateRevision = newestFirst ? default : last,
            };
        }
    }

    private static byte[] SuffixOf(long lease) => Encoding.ASCII.GetBytes(lease.ToString("x", CultureInfo.InvariantCulture));

    private bool IsEntry(KeyValue candidate) => IsEntry(candidate.Key.Span[prefix.Length..], candidate.Lease);
}
