using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Ahead;

/// <summary>Finds the next block that some read would take from the disk; null if there is none. It runs on any thread.</summary>
internal delegate ColdBlock? CacheProbe(TableView view);

/// <summary>A block that is not in the cache. Valid as long as the view in which it was found.</summary>
/// <param name="Entry">The entry of <paramref name="Index"/> that points at it.</param>
internal sealed record ColdBlock(Table Table, BlockHandle Handle, Block Index, int Entry)
{
    /// <summary>False if the cache has no room for it.</summary>
    public bool TryLoad() => Table.ReadIntoCache(Handle, Index.Key(Entry), Index.Version(Entry), keeps: true) is not null;

    /// <summary>Follows <see cref="TableVersion.TryGet"/> through the tables.</summary>
    public static ColdBlock? OfKey(TableVersion tables, ReadOnlySpan<byte> key, ulong versionMax, ValuePart part)
    {
        var hash = KeyHash.Of(key);
        foreach (var run in tables.ReadableRuns)
        {
            if (run.Tables.ElementAtOrDefault(run.FirstFrom(key)) is not { } table || !table.MayHave(key, hash, versionMax))
                continue;
            if (InTable(table, key, versionMax, part, out var found) is { } cold)
                return cold;
            if (found is { } entry)
                return entry.IsReference && part == ValuePart.All ? OfBlob(tables.Blobs, key, entry) : null;
        }
        return null;
    }

    /// <summary>Follows <see cref="KeyCursor.Seek"/>.</summary>
    public static ColdBlock? OfSeek(TableVersion tables, ReadOnlySpan<byte> key)
    {
        foreach (var run in tables.ReadableRuns)
        {
            if (run.Tables.ElementAtOrDefault(run.FirstFrom(key))?.Newest.FindCold(key, ulong.MaxValue, ValuePart.None) is { } cold)
                return cold;
        }
        return null;
    }

    private static ColdBlock? InTable(Table table, ReadOnlySpan<byte> key, ulong versionMax, ValuePart part, out StoredEntry? found)
    {
        found = null;
        if (table.Newest.FindCold(key, ulong.MaxValue, part) is { } newest)
            return newest;
        if (!table.Newest.TryGet(key, ulong.MaxValue, part, out var entry))
            return null;
        if (entry.Version > versionMax && table.Older?.FindCold(key, versionMax, part) is { } older)
            return older;
        if (entry.Version <= versionMax || table.TryGetOlder(key, versionMax, part, out entry))
            found = entry;
        return null;
    }

    private static ColdBlock? OfBlob(BlobTables blobs, ReadOnlySpan<byte> key, in StoredEntry reference)
    {
        var blobKey = BlobReference.BlobKeyOf(BlobReference.Read(reference.Value.Span).Group, key);
        return blobs.Tables.ElementAtOrDefault(blobs.FirstFrom(blobKey)) is { } table
            ? InTable(table, blobKey, reference.Version, ValuePart.All, out _)
            : null;
    }
}
