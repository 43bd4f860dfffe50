using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Layout.Etcd;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Bolt;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Snapshots.Etcd;

/// <summary>
/// Reads an etcd snapshot or database: leases, then versions of keys in the order of revisions. Any byte may be hostile: a <see
/// cref="DamagedFileException"/> names the
/// offset. Valid records that exceed a limit of the keyspace are a <see cref="LutraException"/>.
/// </summary>
internal sealed class EtcdSnapshotReader : IDisposable
{
    // etcd has ten.
    private const int BucketsMax = 1000;

    // etcd has two.
    private const int SumRecordsMax = 1000;

    private readonly BoltFile file;
    private readonly IncrementalHash digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly SortedDictionary<string, BoltTree> buckets = new(StringComparer.Ordinal);
    private readonly string path;
    private BoltCursor cursor;
    private bool isAtKeys;
    private EtcdRevision last = new(0, -1, IsTombstone: false);
    private ulong pagesBefore;

    /// <param name="file">The caller disposes it.</param>
    public EtcdSnapshotReader(IFile file)
    {
        path = file.Path;
        this.file = BoltFile.Open(file);
        ReadBuckets();
        ReadMeta();
        Alarms = ReadAlarms();
        Auth = ReadAuth();
        cursor = Open(EtcdBuckets.Lease);
    }

    /// <summary>The oldest revision that can be read; 0 if nothing was compacted.</summary>
    public Revision CompactRevision { get; private set; }

    /// <summary>The file may still contain versions that the last compaction has made unreadable.</summary>
    public bool IsCompacting { get; private set; }

    /// <summary>The last entry of etcd's log that the snapshot contains.</summary>
    public ulong AppliedIndex { get; private set; }

    /// <summary>Alarms that have an effect.</summary>
    public AlarmState Alarms { get; }

    public AuthState Auth { get; }

    /// <summary>The highest revision so far; at the end that of the store.</summary>
    public Revision Revision { get; private set; } = new(1);

    /// <summary>The revision of the last empty record so far, by which a restore has raised the revision; 0 if there is none.</summary>
    public long RaisedTo { get; private set; }

    /// <summary>The current record is a lease, not a version of a key.</summary>
    public bool IsLease => !isAtKeys;

    public GrantedLease Lease { get; private set; }

    /// <summary>Valid until the next move, like the version.</summary>
    public ReadOnlyMemory<byte> Key { get; private set; }

    public KeyVersion Version { get; private set; }

    /// <summary>The approximate progress from 0 to 1.</summary>
    public double Progress => (double)(pagesBefore + cursor.PagesRead) / file.PageCount;

    /// <summary>A hash of everything that was read, to detect a change of the file between two passes.</summary>
    public ImmutableArray<byte> Digest => [.. digest.GetCurrentHash()];

    public bool Next()
    {
        while (true)
        {
            if (!cursor.Next())
            {
                if (isAtKeys)
                    return false;
                isAtKeys = true;
                pagesBefore += cursor.PagesRead;
                cursor = Open(EtcdBuckets.Key);
                continue;
            }
            digest.AppendData(cursor.Key);
            digest.AppendData(cursor.Value.Span);
            if (Read())
                return true;
        }
    }

    public void Dispose() => digest.Dispose();

    private bool Read()
    {
        try
        {
            if (cursor.IsBucket)
                throw new FormatException("found a bucket where a record was expected");
            return isAtKeys ? ReadVersion() : ReadLease();
        }
        catch (FormatException damage)
        {
            throw Damaged(damage.Message);
        }
    }

    private bool ReadLease()
    {
        Lease = EtcdLease.Read(cursor.Key, cursor.Value);
        if (Lease.TtlSeconds > KeyspaceLimits.LeaseTtlSecondsMax)
            throw new FormatException($"the TTL of lease {Lease.Lease:x} exceeds the maximum");
        return true;
    }

    private bool ReadVersion()
    {
        var revision = EtcdRevision.Read(cursor.Key);
        if ((revision.Main, revision.Sub).CompareTo((last.Main, last.Sub)) <= 0)
            throw new FormatException($"revision {revision.Main} has the duplicate sub-revision {revision.Sub}");
        last = revision;
        Revision = new Revision(Math.Max(Revision.Value, revision.Main));
        if (EtcdRecord.Read(revision, cursor.Value) is not { } found)
        {
            RaisedTo = revision.Main;
            return false;
        }

        (Key, Version) = found;
        RequireRoom();
        return true;
    }

    private void RequireRoom()
    {
        if (Key.Length > KeyspaceLimits.KeyBytesMax)
            throw TooLarge($"a key of {Key.Length} bytes", KeyspaceLimits.KeyBytesMax);
        if (Version.Value.Length > KeyspaceLimits.LargeRequestBytesMax)
            throw TooLarge($"a value of {Version.Value.Length} bytes", KeyspaceLimits.LargeRequestBytesMax);
    }

    // Recent releases of etcd keep a tombstone that is at the compaction's own revision.
    private LutraException TooLarge(string what, int bytesMax) => new(
        LutraError.TooLarge,
        $"Revision {Version.ModRevision} cannot be restored: it has {what}, and the limit is {bytesMax}. "
        + "Delete the key in etcd, and compact at a later revision than that of the deletion. Only later snapshots can be restored.");

    private void ReadBuckets()
    {
        cursor = new BoltCursor(file, file.Top);
        try
        {
            while (cursor.Next())
            {
                if (!cursor.IsBucket)
                    throw new FormatException("the root bucket contains an entry that is not a bucket");
                if (buckets.Count == BucketsMax)
                    throw new FormatException($"it has more than {BucketsMax} buckets");
                buckets.Add(Convert.ToHexString(cursor.Key), BoltTree.OfBucket(cursor.Value.Span));
            }
        }
        catch (FormatException damage)
        {
            throw Damaged(damage.Message);
        }
        if (!buckets.ContainsKey(Convert.ToHexString(EtcdBuckets.Key)))
            throw new DamagedFileException(path, 0, "it is a bbolt database, but contains no etcd buckets");
        pagesBefore += cursor.PagesRead;
    }

    private void ReadMeta()
    {
        var (finished, scheduled) = (0L, 0L);
        cursor = Open(EtcdBuckets.Meta);
        try
        {
            while (cursor.Next())
            {
                if (cursor.Key.SequenceEqual(EtcdBuckets.ConsistentIndex) && cursor.Value.Length == sizeof(ulong))
                    AppliedIndex = BinaryPrimitives.ReadUInt64BigEndian(cursor.Value.Span);
                else if (cursor.Key.SequenceEqual(EtcdBuckets.FinishedCompactRevision))
                    finished = EtcdRevision.Read(cursor.Value.Span).Main;
                else if (cursor.Key.SequenceEqual(EtcdBuckets.ScheduledCompactRevision))
                    scheduled = EtcdRevision.Read(cursor.Value.Span).Main;
            }
        }
        catch (FormatException damage)
        {
            throw Damaged(damage.Message);
        }
        pagesBefore += cursor.PagesRead;

        // A requested compaction counts as finished, because it runs before the first read.
        CompactRevision = new Revision(Math.Max(finished, scheduled));
        IsCompacting = scheduled > finished;
        Revision = new Revision(Math.Max(1, CompactRevision.Value));
    }

    private AlarmState ReadAlarms()
    {
        try
        {
            return EtcdAlarm.ReadAll(Small([.. EtcdBuckets.Alarm], EtcdAlarm.RecordsMax).Select(each => each.Key));
        }
        catch (FormatException damage)
        {
            throw Damaged(damage.Message);
        }
    }

    private AuthState ReadAuth()
    {
        var (isEnabled, revision) = (false, 0UL);
        foreach (var (key, value) in Small([.. EtcdBuckets.Auth], SumRecordsMax))
        {
            if (key.AsSpan().SequenceEqual(EtcdBuckets.AuthEnabled))
                isEnabled = value.Span is [1];
            else if (key.AsSpan().SequenceEqual(EtcdBuckets.AuthRevision) && value.Length == sizeof(ulong))
                revision = BinaryPrimitives.ReadUInt64BigEndian(value.Span);
        }
        try
        {
            var users = Small([.. EtcdBuckets.AuthUsers], KeyspaceLimits.UsersMax).Select(each => EtcdUser.Read(each.Key, each.Value)).ToList();
            var roles = Small([.. EtcdBuckets.AuthRoles], KeyspaceLimits.RolesMax).Select(each => EtcdRole.Read(each.Key, each.Value)).ToList();
            return !isEnabled && revision <= 1 && users.Count == 0 && roles.Count == 0 ? AuthState.Initial : AuthState.Create(isEnabled, revision, users, roles);
        }
        catch (FormatException damage)
        {
            throw Damaged(damage.Message);
        }
    }

    /// <summary>All records of a small bucket, each valid until the next; throws if there are more than the limit.</summary>
    private IEnumerable<(byte[] Key, ReadOnlyMemory<byte> Value)> Small(byte[] bucket, int countMax)
    {
        cursor = Open(bucket);
        for (var count = 0; cursor.Next(); count++)
        {
            if (cursor.IsBucket || count == countMax)
                throw Damaged($"a bucket contains a nested bucket or more than {countMax} records");
            digest.AppendData(cursor.Key);
            digest.AppendData(cursor.Value.Span);
            yield return (cursor.Key.ToArray(), cursor.Value);
        }
        pagesBefore += cursor.PagesRead;
    }

    // A missing bucket is empty.
    private BoltCursor Open(ReadOnlySpan<byte> bucket) =>
        new(file, buckets.TryGetValue(Convert.ToHexString(bucket), out var tree) ? tree : BoltTree.Empty);

    private DamagedFileException Damaged(string reason) => new(path, cursor.PageOffsetBytes, reason);
}
