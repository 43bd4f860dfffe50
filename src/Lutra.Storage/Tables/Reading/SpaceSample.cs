using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>An entry of a <see cref="SpaceSample"/>.</summary>
/// <param name="Weight">The number of entries like it that it represents.</param>
/// <param name="Run">The index of the run that has it; 0 also for a memtable or a blob table.</param>
internal readonly record struct SampledEntry(byte[] Key, ulong Version, int ValueBytes, double Weight, int Run = 0)
{
    /// <summary>The header of an entry in a block, and its offset.</summary>
    public const int OverheadBytes = Block.EntryHeaderBytes + sizeof(int);

    public long Bytes => OverheadBytes + Key.Length + ValueBytes;
}

/// <summary>
/// A weighted sample of the entries in a range of keys. Its cost and its relative error depend on the size of the sample, not on that of
/// the range or the store. A range that fits into the sample is taken whole. Large values are not read.
/// </summary>
internal sealed record SpaceSample(List<SampledEntry> Entries, bool IsWhole)
{
    private const int EntriesPerBlock = 4;

    /// <param name="to">The key after the range; null: it has no end.</param>
    /// <param name="blocksMax">About the number of blocks to read on each level of the trees.</param>
    /// <param name="withOlder">False leaves out versions that are known to have been replaced. Others may have been, too.</param>
    public static SpaceSample Of(TableVersion version, uint visible, byte[] from, byte[]? to, int blocksMax, bool withOlder)
    {
        var trees = new TreeSample(from, to, blocksMax);
        AddTables(version.ReadableRuns.SelectMany((run, index) => run.Tables.Select(table => (table, index))));

        // A sample of blocks can miss the few references that stand for most of the bytes. The blob tables have the true proportions.
        if (trees.IsWhole)
            trees.Entries.AddRange(trees.References);
        else
            AddTables(version.Blobs.Tables.Select(table => (table, 0)));

        var entries = trees.Entries;
        foreach (var cursor in version.OpenMemtables(visible))
        {
            byte[] key = [];
            for (cursor.Seek(from, ulong.MaxValue); cursor.IsValid && trees.IsBeforeEnd(cursor.Key); cursor.Next())
            {
                key = cursor.Key.SequenceEqual(key) ? key : cursor.Key.ToArray();
                entries.Add(new SampledEntry(key, cursor.Version, cursor.Value.Length, 1));
            }
        }

        // Sampled apart, so that much history does not make the estimate of the current versions coarse.
        var (newest, older) = SplitByAge(entries);
        var entriesMax = blocksMax * EntriesPerBlock;
        List<SampledEntry> chosen = [.. Thin(newest, entriesMax), .. withOlder ? Thin(older, entriesMax) : []];
        return new SpaceSample(chosen, trees.IsWhole && newest.Count <= entriesMax && (!withOlder || older.Count <= entriesMax));

        void AddTables(IEnumerable<(Table Table, int Run)> tables)
        {
            trees.Add(tables, ofOlder: false);
            if (withOlder)
                trees.Add(tables, ofOlder: true);
        }
    }

    private static IEnumerable<SampledEntry> Thin(List<SampledEntry> entries, int countMax) =>
        SizeSampling.Choose(entries, entry => entry.Bytes * entry.Weight, countMax)
            .Select(chosen => chosen.Item with { Weight = chosen.Item.Weight * chosen.Factor });

    private static (List<SampledEntry> Newest, List<SampledEntry> Older) SplitByAge(List<SampledEntry> entries)
    {
        var hashes = entries.ConvertAll(entry => KeyHash.Of(entry.Key));
        var versions = new Dictionary<ulong, ulong>(entries.Count);
        for (var at = 0; at < entries.Count; at++)
            versions[hashes[at]] = Math.Max(entries[at].Version, versions.GetValueOrDefault(hashes[at]));
        List<SampledEntry> newest = new(versions.Count), older = [];
        for (var at = 0; at < entries.Count; at++)
            (entries[at].Version == versions[hashes[at]] ? newest : older).Add(entries[at]);
        return (newest, older);
    }
}
