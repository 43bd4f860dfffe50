using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>The space that some keys take in the tables, after compression.</summary>
/// <param name="LiveBytes">The current versions.</param>
/// <param name="HistoryBytes">What a compaction would free: older versions, tombstones, and their entries in the revision index.</param>
/// <param name="IsEstimate">The figures come from a sample.</param>
internal readonly record struct KeyUsage(double Keys, double LiveBytes, double HistoryBytes, bool IsEstimate)
{
    /// <summary>Usually gives an error of a few per cent, and exact figures for up to a thousand versions.</summary>
    public const int UsualBlocks = 256;

    // Besides key and value: the entry's header, the byte of its space, and typical metadata.
    private const int OverheadBytes = SampledEntry.OverheadBytes + 8;

    public double Bytes => LiveBytes + HistoryBytes;

    public static KeyUsage operator +(KeyUsage one, KeyUsage other) => new(
        one.Keys + other.Keys, one.LiveBytes + other.LiveBytes, one.HistoryBytes + other.HistoryBytes, one.IsEstimate || other.IsEstimate);

    /// <summary>About what a new key adds to <see cref="LiveBytes"/>.</summary>
    public static long OfPut(int keyBytes, int storedValueBytes) => OverheadBytes + keyBytes + storedValueBytes;

    /// <param name="withHistory">False costs less, and leaves <see cref="HistoryBytes"/> incomplete.</param>
    public static KeyUsage Of(TableView tables, KeyRange range, int blocksMax = UsualBlocks, bool withHistory = true)
    {
        var (versions, isWhole) = Sample(tables, range, blocksMax, withHistory);
        return versions.Aggregate(new KeyUsage { IsEstimate = !isWhole }, (sum, version) => sum + version.Usage);
    }

    /// <summary>Versions of keys in the range, each with the usage that it represents. Compacted versions are left out.</summary>
    public static (List<(ReadOnlyMemory<byte> Key, KeyUsage Usage)> Versions, bool IsWhole) Sample(
        TableView tables, KeyRange range, int blocksMax, bool withHistory = true)
    {
        var (from, to) = BoundsOf(range);
        var sample = tables.Sample(from, to, blocksMax, withHistory);
        var entries = sample.Entries.ConvertAll(entry => (Entry: entry, IsLive: IsVisibleAt(tables, entry, long.MaxValue)));

        // Among many deleted keys, the sample has too few live ones to estimate them. It then stands only for those beyond a scan.
        if (!sample.IsWhole && entries.Count(one => one.IsLive) < blocksMax)
        {
            var (live, end) = LiveKeyScan.Of(tables, from, to, Math.Min(1, blocksMax / (double)UsualBlocks));
            entries.RemoveAll(one => one.IsLive && one.Entry.Key.AsSpan().SequenceCompareTo(end) < 0);
            entries.AddRange(live.Select(entry => (entry, true)));
        }

        var floor = StateRecord.Load(tables).Floor;
        List<(ReadOnlyMemory<byte>, KeyUsage)> versions = new(entries.Count);
        foreach (var (entry, isLive) in entries)
        {
            var revision = (long)entry.Version;
            if (!isLive && (!withHistory || (revision < floor && !IsVisibleAt(tables, entry, floor))))
                continue;
            var indexBytes = revision < floor ? 0 : SampledEntry.OverheadBytes + TableKeys.RevisionBytes + entry.Key.Length;
            var liveBytes = isLive ? entry.Bytes : 0;
            var (weight, historyBytes) = (entry.Weight, entry.Bytes - liveBytes + indexBytes);
            versions.Add((entry.Key.AsMemory(1), new(isLive ? weight : 0, liveBytes * weight, historyBytes * weight, !sample.IsWhole)));
        }
        return (versions, sample.IsWhole);
    }

    /// <summary>The first key of a range in the tables, and the key after it.</summary>
    public static (byte[] From, byte[] To) BoundsOf(KeyRange range) => ([TableKeys.User, .. range.From.Span], range.End switch
    {
        null => [TableKeys.User, .. range.From.Span, 0],
        { IsEmpty: true } => [TableKeys.User + 1],
        { } end => [TableKeys.User, .. end.Span],
    });

    private static bool IsVisibleAt(TableView tables, SampledEntry entry, long revision)
    {
        if (!tables.TryGetVersion(entry.Key, (ulong)revision, out var version) || version != entry.Version)
            return false;
        return entry.ValueBytes > KeyVersion.TombstoneBytesMax
            || (tables.TryGet(entry.Key, version, out _, out var value) && !KeyVersion.IsTombstoneRecord(value.Span));
    }
}
