using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// The clients' keys, as the applier reads and changes them. All changes of one request share a revision, one above the last, and are
/// numbered by a sub-revision. A request without changes uses no revision.
/// </summary>
/// <param name="counter">Notified of created and deleted keys.</param>
/// <param name="recent">A cache in front of the tables.</param>
internal sealed class KeyTable(TableStore tables, LeaseTable leases, KeyCounter counter, RecentKeys recent, PrefixWrites writes)
{
    private readonly ByteWriter tableKey = new();
    private readonly ByteWriter header = new();
    private long revisionBefore;
    private ulong index;
    private uint subNext;
    private long progress;

    /// <summary>The current revision, including changes of this request.</summary>
    public long Revision => HasChanges ? revisionBefore + 1 : revisionBefore;

    public bool HasChanges => subNext > 0;

    /// <summary>Where a read sees the changes that this request has made so far, and no later ones.</summary>
    public ReadPoint Now => HasChanges ? new(Revision, subNext) : new(Revision);

    /// <summary>Created minus deleted keys of this request.</summary>
    public long KeysAdded { get; private set; }

    /// <inheritdoc cref="TableStore.IsSliceFull"/>
    public bool IsSliceFull => tables.IsSliceFull;

    /// <inheritdoc cref="KeyspaceStore.Progress"/>
    public long Progress => Volatile.Read(ref progress);

    public void ReportProgress() => Volatile.Write(ref progress, progress + 1);

    /// <summary>Begins the request of entry <paramref name="entryIndex"/> on the state at <paramref name="revision"/>.</summary>
    public void Begin(long revision, ulong entryIndex)
    {
        revisionBefore = revision;
        index = entryIndex;
        subNext = 0;
        KeysAdded = 0;
        leases.BeginRequest();
    }

    /// <summary>Finds the live version at <paramref name="revision"/>.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, long revision, out KeyVersion found, ValuePart part = ValuePart.All)
    {
        if (tables.TryGet(TableKey(key), (ulong)revision, part, out var version, out var value))
        {
            found = KeyVersion.Read(version, value, part);
            return !found.IsTombstone;
        }

        found = default;
        return false;
    }

    /// <summary>The current live version without its value; <see cref="LiveKey.Exists"/> is false if there is none.</summary>
    public LiveKey FindNewest(ReadOnlySpan<byte> key)
    {
        var isRecent = recent.TryGet(key, out var live);
        KeyspaceCoverage.RecentKeyFound.HitIf(isRecent);
        if (isRecent)
            return live;
        var frozenHits = tables.FrozenHits;
        live = TryFind(key, Revision, out var found, ValuePart.Head) ? found.Live : default;
        if (tables.FrozenHits > frozenHits)
            recent.CountCostlyMiss(key);
        recent.Set(key, live);
        return live;
    }

    public bool HasLease(long lease) => leases.Find(lease) is not null;

    /// <summary>A <see cref="TableView.Renewable"/> view that includes the changes of this request.</summary>
    public TableView Pin() => tables.PinUnpublished().Renewable();

    /// <summary>Reads the keys of a result at once. It may keep values while it sorts them, so its view is not renewable.</summary>
    public OperationResult Read(DeferredKeys deferred)
    {
        using var view = tables.PinUnpublished();
        return deferred.Read(view);
    }

    /// <param name="previous">The live version before, if any.</param>
    public void Put(ReadOnlySpan<byte> key, in LiveKey previous, long lease, in EncodedValue value)
    {
        var revision = revisionBefore + 1;
        var live = new LiveKey(revision, previous.Exists ? previous.CreateRevision : revision, previous.Version + 1, lease);
        header.Clear();
        KeyVersion.WritePutHeader(header, subNext, live.CreateRevision, live.Version, lease, value.IsCompressed);
        Change(key, revision, value.Bytes.Span);
        recent.Set(key, live);
        if (!previous.Exists)
        {
            KeysAdded++;
            counter.Changed(key, 1, index);
        }

        if (previous.Lease == lease)
            return;
        if (previous.Lease != 0)
            leases.Detach(previous.Lease, key, index);
        if (lease != 0)
            leases.Attach(lease, key, index);
    }

    /// <summary>Deletes an existing key.</summary>
    /// <param name="lease">The lease of the live version; 0 if none.</param>
    public void Delete(ReadOnlySpan<byte> key, long lease)
    {
        header.Clear();
        KeyVersion.WriteTombstone(header, subNext);
        Change(key, revisionBefore + 1, []);
        recent.Set(key, default);
        KeysAdded--;
        counter.Changed(key, -1, index);
        if (lease != 0)
            leases.Detach(lease, key, index);
    }

    private void Change(ReadOnlySpan<byte> key, long revision, ReadOnlySpan<byte> value)
    {
        tables.Put(TableKey(key), (ulong)revision, header.Written, value);
        writes.Add(tableKey.Written, header.Length + value.Length);
        Span<byte> index = stackalloc byte[TableKeys.RevisionBytes];
        TableKeys.WriteRevision(index, revision, subNext);
        tables.Put(index, (ulong)revision, key);
        subNext = checked(subNext + 1);
    }

    private ReadOnlySpan<byte> TableKey(ReadOnlySpan<byte> key)
    {
        tableKey.Clear();
        tableKey.Byte(TableKeys.User);
        tableKey.Raw(key);
        return tableKey.Written;
    }
}
