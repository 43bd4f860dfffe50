using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Raft;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Views;

/// <summary>A consistent view of the keyspace, for one thread at a time. Long reads block nobody.</summary>
internal sealed class KeyspaceView : IDisposable
{
    private readonly TableView tables;
    private readonly KeyCounter counter;
    private readonly Func<TableView> pinNewest;
    private readonly KeyspaceMeasures measures;

    /// <param name="tables">Owned by the view, even if this constructor throws because the state cannot be read.</param>
    internal KeyspaceView(TableView tables, KeyCounter counter, Func<TableView> pinNewest, KeyspaceMeasures measures)
    {
        this.measures = measures;
        this.tables = tables;
        this.counter = counter;
        this.pinNewest = pinNewest;
        try
        {
            State = StateRecord.Load(tables);
        }
        catch
        {
            tables.Dispose();
            throw;
        }
    }

    public LogPosition Applied => tables.Applied;

    public Revision Revision => new(State.Revision);

    /// <summary>The oldest revision that can be read; 0 if nothing was compacted.</summary>
    public Revision CompactRevision => FloorAsRevision(State);

    /// <summary>Users, roles, and whether authentication is enabled. Each call reads the tables.</summary>
    public AuthState Auth => AuthTable.Load(tables);

    /// <summary>Each call reads the tables.</summary>
    public AlarmState Alarms => AlarmRecord.Load(tables);

    internal StateRecord State { get; }

    /// <summary>Null if the cluster has never followed another store. Each call reads the tables.</summary>
    internal FollowState? Following => FollowRecord.Load(tables);

    internal RevisionStamp? NewestStamp => RevisionStamp.Find(tables, State.Revision);

    internal ReadState Reads => new(State, Applied, counter, pinNewest, measures);

    /// <summary>
    /// Reads a range. Throws <see cref="LutraException"/> if the revision is compacted or in the future, the response is too large, or the
    /// range is invalid.
    /// </summary>
    /// <param name="responseBytesMax">The most memory for the response, counting <see cref="KeyspaceLimits.KeyValueOverheadBytes"/> for
    /// each key.</param>
    public RangeResult Range(RangeOperation range, long responseBytesMax = KeyspaceLimits.ResponseBytesMax)
    {
        ArgumentNullException.ThrowIfNull(range);
        Refusal.ThrowIf(Commands.OperationRules.Check(range));
        return (RangeResult)Reads.Open(range).Read(tables, responseBytesMax);
    }

    /// <inheritdoc cref="DeferredKeys.Resolve"/>
    internal OperationResult Resolve(OperationResult result) => DeferredKeys.Resolve(result, tables);

    /// <summary>Reads changes. Throws <see cref="LutraException"/> if some were compacted. Dispose the reader before this view.</summary>
    /// <param name="from">The first change.</param>
    /// <param name="floor">From <see cref="FloorWith"/>; null for the compacted revision.</param>
    internal ChangeReader ChangesFrom(ChangePosition from, long? floor = null)
    {
        CheckWatchable(from.Revision, floor);
        return new ChangeReader(tables, from, State.Revision, floor ?? State.Floor);
    }

    /// <summary>The oldest revision whose changes the owner of a hold can read. It stays so for this view, even if the hold ends.</summary>
    internal long FloorWith(HistoryHold? hold) => Math.Min(State.Floor, hold?.Floor ?? long.MaxValue);

    /// <summary>Throws <see cref="LutraException"/> if a follower has discarded the history in which a watch began.</summary>
    /// <param name="clearedAt">The <see cref="StateRecord.ClearedAt"/> of that history.</param>
    internal void CheckSameHistory(ulong clearedAt)
    {
        if (clearedAt == State.ClearedAt)
            return;

        // etcd's clients recognise a compaction by a revision above 0.
        const string Message = "This cluster has discarded its history, because its source was restored or replaced. Read the keys again.";
        throw new LutraException(LutraError.Compacted, Message) { CompactRevision = new Revision(Math.Max(1, State.Floor)) };
    }

    /// <summary>Throws <see cref="LutraException"/> if the changes of a revision were compacted and are not held.</summary>
    internal void CheckWatchable(long revision, long? floor = null)
    {
        if (revision >= (floor ?? State.Floor))
            return;
        var message = $"Revision {revision} has been compacted; the oldest revision that can be watched is {State.Floor}.";
        throw new LutraException(LutraError.Compacted, message) { CompactRevision = CompactRevision };
    }

    /// <summary>Up to <paramref name="countMax"/> leases above <paramref name="after"/>, by number.</summary>
    public IReadOnlyList<GrantedLease> Leases(long after, int countMax) => LeaseReader.Leases(tables, after, countMax);

    /// <summary>Null if there is no such lease.</summary>
    public GrantedLease? Lease(long lease) =>
        LeaseReader.Find(tables, lease) is { } record ? new GrantedLease(lease, record.TtlSeconds, record.RemainingSeconds) : null;

    /// <summary>The keys attached to a lease, sorted.</summary>
    public IReadOnlyList<byte[]> KeysOfLease(long lease) => [.. LeaseReader.KeysOf(tables, lease)];

    /// <summary>
    /// The cluster configuration at <paramref name="index"/>, which lies between the position of the tables when this view was pinned and
    /// <see cref="Applied"/>. A transfer pins this view first, then the tables, and asks for the position of the tables.
    /// </summary>
    public Configuration ConfigurationAt(LogIndex index) =>
        tables.TryGet(TableKeys.Configuration, index.Value, out _, out var bytes) ? Configuration.Decode(bytes.Span) : Configuration.Empty;

    /// <summary>Estimates the size of the current versions in a range. It reads a bounded number of blocks, and no large values.</summary>
    internal long LiveBytesOf(KeyRange range) => (long)KeyUsage.Of(tables, range, withHistory: false).LiveBytes;

    /// <summary>An upper bound of that size, which takes far fewer reads. It stops reading once the bound is low enough.</summary>
    internal long BoundLiveBytes(KeyRange range, long enoughBytes)
    {
        var (from, to) = KeyUsage.BoundsOf(range);
        return tables.BoundSpace(from, to, enoughBytes);
    }

    /// <summary>The size of a key's value after compression; null if the key does not exist.</summary>
    internal int? StoredBytesOf(ReadOnlySpan<byte> key) =>
        tables.TryGet([TableKeys.User, .. key], (ulong)State.Revision, out var revision, out var bytes)
        && KeyVersion.Read(revision, bytes) is { IsTombstone: false } version ? version.StoredValue.Length : null;

    /// <inheritdoc cref="UsageSurvey.Step"/>
    internal PrefixUsage? Step(UsageSurvey survey) => survey.Step(tables);

    /// <summary>A sample of the versions in some ranges.</summary>
    internal PrefixSizes SizesOf(IReadOnlyList<KeyRange> ranges) => PrefixSizes.Of(tables, prefixLength: 0, ranges);

    /// <summary>
    /// A hash of the whole state: equal on all nodes that applied the same entries, no matter what is flushed or merged. Reads everything
    /// in bounded memory.
    /// </summary>
    public UInt128 HashOfState()
    {
        using var scan = OpenStateScan();
        while (scan.Hash is null)
            scan.Next();
        return scan.Hash.Value;
    }

    /// <summary>The entries of that hash. Dispose it before this view.</summary>
    internal StateScan OpenStateScan() => new(tables.OpenScan());

    /// <summary>
    /// etcd's hash of all versions up to <paramref name="revision"/> (0: the newest). Throws <see cref="LutraException"/> if the revision
    /// is compacted or in the future.
    /// </summary>
    public uint HashOfRevisions(Revision revision)
    {
        var hasher = OpenHasher(revision, KeyspaceLimits.ResponseBytesMax);
        while (true)
        {
            if (hasher.Advance(tables) == Work.Finished)
                return hasher.Hash;
        }
    }

    /// <summary>The same in slices, which may use later views.</summary>
    internal RevisionHasher OpenHasher(Revision revision, long memoryBytes)
    {
        Refusal.ThrowIf(ReadableRevisions.Check(Math.Max(revision.Value, 0), State.Revision, State.Floor));
        var upTo = revision.Value == 0 ? State.Revision : revision.Value;

        // Only the source's revisions have its empty record: snapshots of this store lack it, and their copies must have equal hashes.
        var raisedTo = Following is { } source && (source.IsReadOnly || upTo <= source.FinalRevision) ? source.RaisedTo : 0;
        return new RevisionHasher(upTo, State.Floor, memoryBytes) { RaisedTo = raisedTo };
    }

    /// <summary>The piece of the history that begins at <paramref name="from"/>, as far as this view knows it.</summary>
    public HistoryPiece HistoryFrom(HistoryPlace from) => new(from, HistoryPlace.End, Applied.Index, State.Revision, State.Floor);

    /// <summary>Whether it knows the piece: it has applied as much, and has compacted or discarded no more.</summary>
    public bool Knows(HistoryPiece piece)
    {
        ArgumentNullException.ThrowIfNull(piece);
        return Applied.Index >= piece.Applied && State.Floor <= piece.Floor && State.ClearedAt <= piece.Applied.Value;
    }

    /// <summary>A cursor for reading everything once.</summary>
    internal TableCursor OpenScan(out long estimatedBytes)
    {
        estimatedBytes = tables.EstimatedBytes;
        return tables.OpenScan();
    }

    /// <summary>All versions that are not compacted, in the order of their revisions. Dispose it before this view.</summary>
    internal RevisionOrder OpenRevisionOrder(long sortedBytesMax) => RevisionOrder.OfAll(tables, State, sortedBytesMax);

    /// <summary>
    /// The keys that are live at a revision, which may be staged, in the order of their revisions. Dispose it before this view.
    /// </summary>
    internal RevisionOrder OpenLiveKeysByRevision(long revision, long sortedBytesMax) =>
        new(tables, keptAt: revision, changesFrom: revision + 1, upTo: revision, State.Floor, sortedBytesMax);

    /// <inheritdoc cref="FollowState.RequireCopy"/>
    internal void RequireWholeCopy() => Following?.RequireCopy();

    /// <inheritdoc cref="Attachments.At"/>
    internal IEnumerable<byte[]> PublishedAttachments(long sortedBytesMax = Attachments.SortedBytesMax) =>
        Attachments.At(tables, State.Revision, sortedBytesMax);

    /// <summary>The changes of one revision, which may be staged. Dispose the reader before this view.</summary>
    internal ChangeReader ChangesOf(long revision) => new(tables, new ChangePosition(revision), revision, State.Floor);

    /// <summary>The revision of the key's newest version at or below <paramref name="revision"/>; 0 if it has none.</summary>
    internal long LastChangeOf(ReadOnlySpan<byte> key, long revision) =>
        tables.TryGetVersion([TableKeys.User, .. key], (ulong)revision, out var version) ? (long)version : 0;

    /// <summary>Whether the tables have this version of a key, published or staged.</summary>
    internal bool Has(ForeignChange change)
    {
        var theirs = change.Version;
        if (!tables.TryGet([TableKeys.User, .. change.Key.Span], (ulong)theirs.ModRevision, out var revision, out var bytes))
            return false;
        var ours = KeyVersion.Read(revision, bytes);
        return ours.Live == theirs.Live && ours.Value.Decode().Span.SequenceEqual(theirs.StoredValue.Span);
    }

    /// <summary>About the memory with which <see cref="OpenRevisionOrder"/> needs one pass.</summary>
    internal long SortBytes => State.Floor > 0 ? 4 * tables.EstimatedBytes : 0;

    public void Dispose() => tables.Dispose();

    internal static Revision FloorAsRevision(in StateRecord state) => new(Math.Max(0, state.Floor));
}
