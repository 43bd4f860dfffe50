using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Reads the changes of a view in the order of their revisions, using the index from revision to key. It must begin at or above the
/// compacted revision.
/// </summary>
internal sealed class ChangeReader : IDisposable
{
    private readonly TableView tables;
    private readonly TableCursor cursor;
    private readonly long last;
    private readonly long floor;
    private bool found;

    internal ChangeReader(TableView tables, ChangePosition from, long last, long floor)
    {
        this.tables = tables;
        this.last = last;
        this.floor = floor;
        Span<byte> start = stackalloc byte[TableKeys.RevisionBytes];
        TableKeys.WriteRevision(start, from.Revision, from.Sub);

        // A watch that keeps up finds its changes without a search in every table.
        cursor = tables.OpenLatest();
        found = cursor.Seek(start, ulong.MaxValue) && cursor.Key.SequenceEqual(start);
        if (!found)
        {
            cursor = tables.OpenCursor();
            found = cursor.Seek(start, ulong.MaxValue);
        }

        Settle();
    }

    /// <summary>The revision of the current change; 0 at the end.</summary>
    public Revision Revision { get; private set; }

    /// <summary>The changed key; valid as long as the view.</summary>
    public ReadOnlyMemory<byte> Key { get; private set; }

    /// <summary>The position of the current change; at the end, the start of the revision after the last.</summary>
    internal ChangePosition Position => Revision.Value == 0 ? new(last + 1) : new(Revision.Value, TableKeys.ReadSub(cursor.Key));

    public void Next()
    {
        found = cursor.Next();
        Settle();
    }

    /// <summary>Copies the current change, so the result outlives the reader.</summary>
    /// <remarks>Merges drop versions below the floor one by one, so a version that is still there may not be the previous one.</remarks>
    public WatchEvent Read(bool withPrevious) => Read(tables, Key.Span, Revision.Value, withPrevious && Revision.Value > floor);

    /// <summary>Adds what the current change would read from the disk to a window; false if nothing.</summary>
    /// <param name="ofPrevious">For its previous value instead of its own.</param>
    internal bool TryAddTo(ReadWindow window, bool ofPrevious) =>
        window.TryAdd(tables, Revision.Value, CacheProbes.OfKey(Key.Span, Revision.Value - (ofPrevious ? 1 : 0), ValuePart.All));

    public void Dispose() => cursor.Dispose();

    /// <summary>Copies the change of a key in a revision.</summary>
    /// <param name="withPrevious">Only for revisions above the compacted one.</param>
    internal static WatchEvent Read(TableView tables, ReadOnlySpan<byte> key, long revision, bool withPrevious)
    {
        var tableKey = (byte[])[TableKeys.User, .. key];
        var change = ReadVersion(tables, tableKey, revision);
        var previous = withPrevious && tables.TryGet(tableKey, (ulong)revision - 1, out var before, out var old)
            && KeyVersion.Read(before, old) is { IsTombstone: false } kept
                ? kept.ToKeyValue(key, withValue: true)
                : null;
        return new WatchEvent(change.IsTombstone, change.ToKeyValue(key, withValue: true), previous);
    }

    /// <summary>The current change; its value is valid as long as the view.</summary>
    internal KeyVersion ReadVersion() => ReadVersion(tables, [TableKeys.User, .. Key.Span], Revision.Value);

    private static KeyVersion ReadVersion(TableView tables, ReadOnlySpan<byte> tableKey, long revision)
    {
        if (!tables.TryGet(tableKey, (ulong)revision, out var version, out var bytes) || version != (ulong)revision)
            throw new InvalidOperationException($"The revision index refers to a missing key version at revision {revision}.");
        return KeyVersion.Read(version, bytes);
    }

    private void Settle()
    {
        if (found && cursor.Key[0] == TableKeys.Revisions && TableKeys.ReadRevision(cursor.Key) is var revision && revision <= last)
            (Revision, Key) = (new Revision(revision), cursor.Value);
        else
            (Revision, Key) = (default, default);
    }
}
