using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Snapshots.Etcd;

/// <summary>
/// Writes the records of an etcd snapshot to empty tables, in the order of revisions. If the revision jumps, everything before it is
/// compacted, as in <see cref="StateImport"/>; otherwise the history stays.
/// </summary>
internal sealed class EtcdReplay : IDisposable
{
    private const int RecordsAtOnce = 1000;
    private const int ValueBytesAtOnce = 4 * 1024 * 1024;

    private static readonly Term Begun = Term.Zero.Next;

    private readonly EtcdSnapshotContents contents;
    private readonly EtcdSnapshotReader reader;
    private readonly TableStore tables;
    private readonly long revisionJump;
    private readonly LeaseTable leases;
    private readonly ByteWriter tableKey = new();
    private readonly ByteWriter value = new();
    private ulong index = 1;
    private bool hasLargeValues;

    /// <param name="file">The file that <paramref name="contents"/> describes; the caller disposes it.</param>
    /// <param name="tables">Empty, and opened with <see cref="KeyspaceMergeRule"/>.</param>
    /// <param name="revisionJump">At least 0.</param>
    public EtcdReplay(EtcdSnapshotContents contents, IFile file, TableStore tables, long revisionJump)
    {
        ArgumentNullException.ThrowIfNull(contents);
        ArgumentNullException.ThrowIfNull(tables);
        ArgumentOutOfRangeException.ThrowIfNegative(revisionJump);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revisionJump, StateImport.RevisionJumpMax);
        if (contents.Revision.Value > StateImport.RevisionMax)
            throw new LutraException(LutraError.InvalidArgument, $"Revision {contents.Revision} is too high for the requested revision jump.");
        (this.contents, this.tables, this.revisionJump) = (contents, tables, revisionJump);
        reader = new EtcdSnapshotReader(file);
        leases = new LeaseTable(tables);
    }

    /// <summary>The revision jumps again, by the <see cref="RevisionClock"/>, when the new cluster is created.</summary>
    internal bool AwaitsJump { get; init; }

    /// <summary>The number of live keys.</summary>
    public long Keys { get; private set; }

    public long Leases { get; private set; }

    /// <summary>The first revision of the new cluster.</summary>
    public Revision Revision => new(contents.Revision.Value + revisionJump);

    /// <summary>The log position of the finished tables.</summary>
    public LogPosition Position => new(new LogIndex(index), Begun);

    /// <summary>From 0 to 1.</summary>
    public double Progress => reader.Progress;

    // Reads at or above it will succeed.
    private long Floor => revisionJump > 0 ? Revision.Value : contents.CompactRevision.Value > 0 ? contents.CompactRevision.Value : -1;

    /// <summary>Writes and publishes the next thousand records, or fewer large ones; false at the end.</summary>
    /// <exception cref="LutraException">The file changed since it was checked.</exception>
    /// <exception cref="DamagedFileException">The file changed and is damaged now.</exception>
    public bool Step()
    {
        var more = true;
        for (var (records, valueBytes) = (0, 0); more && records < RecordsAtOnce && valueBytes < ValueBytesAtOnce; records++)
        {
            more = reader.Next();
            if (more && reader.IsLease)
            {
                Grant(reader.Lease);
            }
            else if (more)
            {
                Put(reader.Key.Span, reader.Version);
                valueBytes += reader.Version.Value.Length;
                hasLargeValues |= reader.Version.Value.Length > LutraLimits.RequestSizeBytesMax;
            }
        }
        if (!more)
            End();
        tables.Publish(Position);
        leases.TakeChanges();
        return more;
    }

    public void Dispose() => reader.Dispose();

    private void Grant(in GrantedLease lease)
    {
        if (Leases == KeyspaceLimits.LeasesMax + KeyspaceLimits.ReservedLeases)
            throw new LutraException(LutraError.TooLarge, $"The snapshot exceeds the limit of {KeyspaceLimits.LeasesMax + KeyspaceLimits.ReservedLeases} leases.");
        Leases++;
        leases.Import(lease, index);
    }

    private void Put(ReadOnlySpan<byte> key, in KeyVersion version)
    {
        tableKey.Clear();
        tableKey.Byte(TableKeys.User);
        tableKey.Raw(key);
        KeyVersion? before = tables.TryGet(tableKey.Written, (ulong)version.ModRevision, out var found, out var bytes) ? KeyVersion.Read(found, bytes) : null;

        // A nested transaction in etcd may change a key twice in one revision. The last change counts, at the position of the first.
        var sub = before is { } same && same.ModRevision == version.ModRevision ? same.Sub : version.Sub;
        value.Clear();
        if (version.IsTombstone)
            KeyVersion.WriteTombstone(value, sub);
        else
            KeyVersion.WritePut(value, sub, version.CreateRevision, version.Version, version.Lease, version.Value);

        var (leaseBefore, wasThere) = before is { IsTombstone: false } alive ? (alive.Lease, true) : (0, false);
        Attach(key, leaseBefore, version.IsTombstone ? 0 : version.Lease);
        Keys += (version.IsTombstone ? 0 : 1) - (wasThere ? 1 : 0);
        tables.Put(tableKey.Written, (ulong)version.ModRevision, value.Written);
        if (version.ModRevision < Floor)
            return;
        Span<byte> revision = stackalloc byte[TableKeys.RevisionBytes];
        TableKeys.WriteRevision(revision, version.ModRevision, sub);
        tables.Put(revision, (ulong)version.ModRevision, key);
    }

    // Like etcd: a missing lease holds no keys, but the key keeps its number.
    private void Attach(ReadOnlySpan<byte> key, long before, long now)
    {
        if (before == now)
            return;

        // Each change of the small states needs its own log index.
        index++;
        if (before != 0 && leases.Find(before) is not null)
            leases.Detach(before, key, index);
        if (now != 0 && leases.Find(now) is not null)
            leases.Attach(now, key, index);
    }

    private void End()
    {
        if (!reader.Digest.AsSpan().SequenceEqual(contents.Digest.AsSpan()))
            throw new LutraException(LutraError.InvalidArgument,
                "The snapshot file changed while it was being read. Run the restore again.");
        index++;
        value.Clear();
        var level = hasLargeValues ? KeyspaceLimits.LargeRequestsFeatureLevel
            : reader.Alarms.All.Length > 0 ? KeyspaceLimits.AlarmFeatureLevel
            : ReferenceEquals(reader.Auth, AuthState.Initial) ? 0
            : KeyspaceLimits.AuthFeatureLevel;
        var state =
            StateRecord.Initial with { Revision = Revision.Value, Floor = Floor, FeatureLevel = level, Leases = Leases, Keys = Keys };
        (state.Restored(jumps: revisionJump != 0) with { AwaitsJump = AwaitsJump }).Write(value);
        tables.Put(TableKeys.State, StateImport.StateVersion(index, AwaitsJump), value.Written);
        foreach (var (key, record) in AuthTable.EntriesOf(reader.Auth))
            tables.Put(key, index, record);
        if (reader.Alarms.All.Length > 0)
            AlarmTable.Put(tables, value, reader.Alarms, index);
    }
}
