using Lutra.Storage.Tables.Blobs;

namespace Lutra.Storage.Tables.Reading;

/// <summary>The distinct keys of a run, from the trees that have each key once.</summary>
/// <param name="detachedFrom">Null unless the view is detached.</param>
internal sealed class TableKeySource(TableRun run, BlobTables blobs, BlockCache? detachedFrom) : KeySource
{
    private readonly EntryCursor cursor = run.OpenNewest(detachedFrom is null ? null : new ScanMemory(reuses: false), blobs);

    public override bool IsValid => cursor.IsValid;

    public override ReadOnlySpan<byte> Key => cursor.Key;

    public override ulong Version => cursor.Version;

    public override void Seek(ReadOnlySpan<byte> key) => cursor.Seek(key, ulong.MaxValue);

    public override void Next() => cursor.Next();

    public override int UnreadBytes(ulong versionMax) => cursor.Version <= versionMax ? cursor.UnreadBytes : 0;

    public override bool TryGet(ulong versionMax, ValuePart part, out ulong version, out ReadOnlyMemory<byte> value)
    {
        version = cursor.Version;
        if (version <= versionMax)
        {
            value = part == ValuePart.All ? cursor.Value : cursor.Head;
            return true;
        }
        using var scope = new LookupScope(detachedFrom);
        var exists = run.TryGetOlder(cursor.Key, versionMax, part, out var older);
        version = older.Version;
        value = scope.Keep(older.Resolve(cursor.Key, blobs, part));
        return exists;
    }
}
