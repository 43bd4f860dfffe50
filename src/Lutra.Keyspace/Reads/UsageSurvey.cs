using Lutra.Keyspace.Commands;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <param name="Entries">The largest folders and keys directly below the prefix, the largest first.</param>
/// <param name="Rest">What the entries leave out; null if they are all.</param>
/// <param name="Largest">See <see cref="PrefixSizes.Largest"/>.</param>
internal sealed record PrefixUsage(KeyUsage Total, IReadOnlyList<NamedUsage> Entries, KeyUsage? Rest, IReadOnlyList<NamedUsage> Largest);

/// <summary>
/// Measures one level below a prefix in steps, each of which may use a later view. A sample of the whole prefix finds the large entries,
/// and seeks find the small ones. Each is then measured by itself, so that it is as accurate beside a large neighbour as alone.
/// </summary>
/// <param name="readable">Returns the parts of a range that may be included, in order.</param>
internal sealed class UsageSurvey(ReadOnlyMemory<byte> prefix, int entriesMax, Func<KeyRange, IReadOnlyList<KeyRange>> readable)
{
    /// <summary>About the memory that it holds between steps.</summary>
    public const int MemoryBytes = 2 * 1024 * 1024;

    private PrefixSizes? sample;
    private List<NamedUsage> entries = [];
    private KeyUsage? unlisted;
    private int measured;

    /// <returns>Null if it needs another step.</returns>
    public PrefixUsage? Step(TableView tables)
    {
        if (sample is null)
        {
            Begin(tables);
        }
        else
        {
            var entry = entries[measured];
            entries[measured++] = entry with { Usage = PrefixSizes.Of(tables, 0, readable(entry.Range), KeyUsage.UsualBlocks).Total };
        }
        return sample!.Total.IsEstimate && measured < entries.Count ? null : Result(sample);
    }

    private void Begin(TableView tables)
    {
        var ranges = readable(KeyRange.Prefix(prefix));
        sample = PrefixSizes.Of(tables, prefix.Length, ranges);
        entries = [.. sample.Children()];
        if (sample.Total.IsEstimate)
        {
            var names = new SortedSet<ReadOnlyMemory<byte>>(entries.Select(entry => entry.Name), KeyOrder.Instance);
            var unseen = ranges.SelectMany(range => ChildrenIn(tables, range)).Where(child => names.Add(child.Name));
            entries.AddRange(unseen.Take(entriesMax + 1));
        }
        if (entries.Count <= entriesMax)
            return;
        unlisted = entries.Skip(entriesMax).Aggregate(sample.Total with { Keys = 0, LiveBytes = 0, HistoryBytes = 0 }, Add);
        entries.RemoveRange(entriesMax, entries.Count - entriesMax);
    }

    private PrefixUsage Result(PrefixSizes whole)
    {
        var (listed, total) = (entries.Aggregate(default(KeyUsage), Add), whole.Total);

        // Among many equal entries, a listed one stood for others in the sample, which belong to the rest.
        KeyUsage? rest = unlisted is not { } others ? null : new(
            Math.Max(others.Keys, total.Keys - listed.Keys), Math.Max(others.LiveBytes, total.LiveBytes - listed.LiveBytes),
            Math.Max(others.HistoryBytes, total.HistoryBytes - listed.HistoryBytes), total.IsEstimate);
        NamedUsage[] used = [.. entries.Where(entry => entry.Usage.Bytes > 0).OrderByDescending(entry => entry.Usage.Bytes)];
        return new PrefixUsage(listed + (rest ?? default), used, rest, [.. whole.Largest(withKeys: true)]);
    }

    private IEnumerable<NamedUsage> ChildrenIn(TableView tables, KeyRange range)
    {
        var (cursor, (from, to)) = (tables.OpenKeys(), KeyUsage.BoundsOf(range));
        while (cursor.Seek(from) && cursor.Key.SequenceCompareTo(to) < 0)
        {
            var child = PrefixSizes.ChildOf(cursor.Key[1..].ToArray(), prefix.Length);
            yield return child;
            from = KeyUsage.BoundsOf(child.Range).To;
        }
    }

    private static KeyUsage Add(KeyUsage sum, NamedUsage entry) => sum + entry.Usage;
}
