using Lutra.Storage.Tables;

namespace Lutra.Keyspace;

/// <summary>
/// Reads the changes of a view in the order of their revisions, using the index from revision to key. It must begin at or above the
/// compacted revision.
/// </summary>
public sealed class ChangeReader : IDisposable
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
        cursor = tables.OpenCursor();
        Span<byte> start = stackalloc byte[TableKeys.RevisionBytes];
        TableKeys.WriteRevision(start, from.Revision, from.Sub);
        found = cursor.Seek(start, ulong.MaxValue);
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
    public WatchEvent Read(bool withPrevious)
    {
        var tableKey = (byte[])[TableKeys.User, .. Key.Span];
        var change = ReadVersion(tableKey);
        var current = change.ToKeyValue(Key.Span, withValue: true);
        KeyValue? previous = null;

        // Merges drop versions below the floor one by one, so a version that is still there may not be the previous one.
        if (withPrevious && Revision.Value > floor && tables.TryGet(tableKey, (ulong)Revision.Value - 1, out var before, out var old)
            && KeyVersion.Read(before, old) is { IsTombstone: false } kept)
        {
            previous = kept.ToKeyValue(Key.Span, withValue: true);
        }

        return new WatchEvent(change.IsTombstone, current, previous);
    }

    public void Dispose() => cursor.Dispose();

    /// <summary>The current change; its value is valid as long as the view.</summary>
    internal KeyVersion ReadVersion() => ReadVersion([TableKeys.User, .. Key.Span]);

    private KeyVersion ReadVersion(ReadOnlySpan<byte> tableKey)
    {
        if (!tables.TryGet(tableKey, (ulong)Revision.Value, out var version, out var bytes) || version != (ulong)Revision.Value)
            throw new InvalidOperationException($"The revision index refers to a missing key version at revision {Revision}.");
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
