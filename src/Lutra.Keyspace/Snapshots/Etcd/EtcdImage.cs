using System.Buffers;
using System.Buffers.Binary;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Layout.Etcd;
using Lutra.Keyspace.Views;
using Lutra.Storage.Bolt;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Snapshots.Etcd;

/// <summary>
/// Writes a view as an etcd database with the same history. Buckets that etcd fills itself when it restores are empty. Works in small steps
/// and writes the same bytes each time, so it can be measured first.
/// </summary>
internal sealed class EtcdImage : IDisposable
{
    private readonly KeyspaceView view;
    private readonly long sortBytesMax;
    private readonly BoltPages pages;
    private readonly EtcdImageSize? measured;
    private readonly IEnumerator<long> steps;
    private readonly ByteWriter key = new();
    private readonly ByteWriter value = new();
    private long records;
    private ulong root;

    /// <param name="view">Must outlive this object.</param>
    /// <param name="target">Receives the bytes; null to measure only.</param>
    /// <param name="measured">The result of measuring; null while measuring.</param>
    public EtcdImage(KeyspaceView view, long sortBytesMax, IBufferWriter<byte>? target, EtcdImageSize? measured)
    {
        this.view = view;
        this.sortBytesMax = sortBytesMax;
        this.measured = measured;
        pages = new BoltPages(target);
        steps = Write().GetEnumerator();
    }

    /// <summary>Complete once <see cref="Step"/> has returned false.</summary>
    public EtcdImageSize Size => new(root, pages.Count);

    public long LengthBytes => pages.LengthBytes;

    /// <summary>The last step did a slice of sorting instead of adding a record.</summary>
    public bool IsSorting { get; private set; }

    /// <summary>Adds a record; false after the last one.</summary>
    public bool Step() => steps.MoveNext();

    public void Dispose() => steps.Dispose();

    private IEnumerable<long> Write()
    {
        if (measured is { } size)
            pages.WriteMetas(size.Root, size.PageCount);
        var top = new BoltTreeWriter(pages);
        WriteAlarms(top);
        WriteAuth(top);
        top.AddBucket(EtcdBuckets.Cluster, new BoltTreeWriter(pages).EndBucket());

        var keys = new BoltTreeWriter(pages);
        foreach (var step in Keys(keys))
            yield return step;
        top.AddBucket(EtcdBuckets.Key, keys.EndBucket());

        var leases = new BoltTreeWriter(pages);
        foreach (var step in Leases(leases))
            yield return step;
        top.AddBucket(EtcdBuckets.Lease, leases.EndBucket());

        top.AddBucket(EtcdBuckets.Members, new BoltTreeWriter(pages).EndBucket());
        top.AddBucket(EtcdBuckets.MembersRemoved, new BoltTreeWriter(pages).EndBucket());
        var meta = new BoltTreeWriter(pages);
        WriteMeta(meta);
        top.AddBucket(EtcdBuckets.Meta, meta.EndBucket());
        root = top.End();
    }

    private IEnumerable<long> Keys(BoltTreeWriter tree)
    {
        using var order = view.OpenRevisionOrder(sortBytesMax);
        while (order.MoveNext())
        {
            if (order.IsSorting)
            {
                IsSorting = true;
                yield return records;
                IsSorting = false;
                continue;
            }

            key.Clear();
            value.Clear();
            EtcdRecord.Write(key, value, order.Key, order.Version);
            tree.Add(key.Written, value.Written);
            yield return ++records;
        }
    }

    private IEnumerable<long> Leases(BoltTreeWriter tree)
    {
        const int atOnce = 1000;
        for (var after = 0L; view.Leases(after, atOnce) is { Count: > 0 } leases; after = leases[^1].Lease)
        {
            foreach (var lease in leases)
            {
                key.Clear();
                value.Clear();
                key.UInt64BigEndian((ulong)lease.Lease);
                EtcdLease.Write(value, lease);
                tree.Add(key.Written, value.Written);
                yield return ++records;
            }
        }
    }

    // The keys of a tree must be sorted.
    private void WriteAlarms(BoltTreeWriter top)
    {
        var records = new List<byte[]>();
        foreach (var alarm in view.Alarms.All)
        {
            key.Clear();
            EtcdAlarm.Write(key, alarm);
            records.Add(key.Written.ToArray());
        }
        records.Sort(static (left, right) => left.AsSpan().SequenceCompareTo(right));
        var alarms = new BoltTreeWriter(pages);
        foreach (var record in records)
            alarms.Add(record, []);
        top.AddBucket(EtcdBuckets.Alarm, alarms.EndBucket());
    }

    // Users and roles fit in memory.
    private void WriteAuth(BoltTreeWriter top)
    {
        var state = view.Auth;
        var sum = new BoltTreeWriter(pages);
        if (!ReferenceEquals(state, AuthState.Initial))
        {
            Span<byte> revision = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(revision, state.Revision);
            sum.Add(EtcdBuckets.AuthEnabled, [state.IsEnabled ? (byte)1 : (byte)0]);
            sum.Add(EtcdBuckets.AuthRevision, revision);
        }
        top.AddBucket(EtcdBuckets.Auth, sum.EndBucket());

        var roles = new BoltTreeWriter(pages);
        foreach (var role in state.Roles.Values)
        {
            value.Clear();
            EtcdRole.Write(value, role);
            roles.Add(AuthRecords.ToBytes(role.Name), value.Written);
        }
        top.AddBucket(EtcdBuckets.AuthRoles, roles.EndBucket());

        var users = new BoltTreeWriter(pages);
        foreach (var user in state.Users.Values)
        {
            value.Clear();
            EtcdUser.Write(value, user);
            users.Add(AuthRecords.ToBytes(user.Name), value.Written);
        }
        top.AddBucket(EtcdBuckets.AuthUsers, users.EndBucket());
    }

    private void WriteMeta(BoltTreeWriter tree)
    {
        Span<byte> index = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(index, Math.Max(1, view.Applied.Index.Value));
        tree.Add(EtcdBuckets.ConsistentIndex, index);
        if (view.CompactRevision.Value <= 0)
            return;
        Span<byte> floor = stackalloc byte[EtcdRevision.PutSizeBytes];
        new EtcdRevision(view.CompactRevision.Value, 0, IsTombstone: false).Write(floor);
        tree.Add(EtcdBuckets.FinishedCompactRevision, floor);
        tree.Add(EtcdBuckets.ScheduledCompactRevision, floor);
    }
}

/// <param name="Root">The root page of the tree of buckets.</param>
internal readonly record struct EtcdImageSize(ulong Root, ulong PageCount);
