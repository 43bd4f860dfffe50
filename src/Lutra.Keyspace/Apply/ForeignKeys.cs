using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Apply;

/// <summary>Writes versions of keys with the numbers that another store gave them. Writing a version twice changes nothing.</summary>
internal sealed class ForeignKeys(TableStore tables, LeaseTable leases, PrefixWrites writes)
{
    private readonly ByteWriter tableKey = new();
    private readonly ByteWriter tableValue = new();

    /// <param name="version">Ignored if the key has a later one.</param>
    /// <param name="value">The value of the version as it is stored.</param>
    /// <param name="isIndexed">Whether watches can find the change by its revision.</param>
    /// <param name="index">The index of the entry.</param>
    /// <returns>1 if the key was created, -1 if it was deleted, otherwise 0.</returns>
    public int Put(ReadOnlySpan<byte> key, in KeyVersion version, in EncodedValue value, bool isIndexed, ulong index) =>
        Put(key, Newest(key), version, value, isIndexed, index);

    /// <summary>Deletes a key in the first revision after <paramref name="complete"/> in which it has no version.</summary>
    /// <returns>-1 if the key was deleted, otherwise 0.</returns>
    public int Vanish(ReadOnlySpan<byte> key, long complete, ulong index)
    {
        if (Newest(key) is not { IsTombstone: false } live)
            return 0;
        var deletion = ForeignChange.Deletion(Math.Max(complete, live.ModRevision) + 1, ForeignChange.VanishedSub);
        return Put(key, live, deletion, default, isIndexed: false, index);
    }

    private int Put(ReadOnlySpan<byte> key, KeyVersion? before, in KeyVersion version, in EncodedValue value, bool isIndexed, ulong index)
    {
        if (before?.ModRevision > version.ModRevision)
            return 0;

        // A nested transaction in etcd may change a key twice in one revision. The index has room for one change, the first.
        var sub = before is { Sub: not ForeignChange.VanishedSub } same && same.ModRevision == version.ModRevision ? same.Sub : version.Sub;
        tableValue.Clear();
        if (version.IsTombstone)
            KeyVersion.WriteTombstone(tableValue, sub);
        else
            KeyVersion.WritePut(tableValue, sub, version.CreateRevision, version.Version, version.Lease, value);
        var leaseBefore = before?.Lease ?? 0;
        tables.Put(tableKey.Written, (ulong)version.ModRevision, tableValue.Written);
        writes.Add(tableKey.Written, tableValue.Length);
        if (isIndexed)
        {
            Span<byte> revision = stackalloc byte[TableKeys.RevisionBytes];
            TableKeys.WriteRevision(revision, version.ModRevision, sub);
            tables.Put(revision, (ulong)version.ModRevision, key);
        }

        if (leaseBefore != version.Lease && leaseBefore != 0)
            leases.Detach(leaseBefore, key, index);
        if (leaseBefore != version.Lease && version.Lease != 0)
            leases.Attach(version.Lease, key, index);
        return (version.IsTombstone ? 0 : 1) - (before is { IsTombstone: false } ? 1 : 0);
    }

    // Leaves the key in tableKey.
    private KeyVersion? Newest(ReadOnlySpan<byte> key)
    {
        tableKey.Clear();
        tableKey.Byte(TableKeys.User);
        tableKey.Raw(key);
        return tables.TryGet(tableKey.Written, ulong.MaxValue, ValuePart.Head, out var revision, out var bytes)
            ? KeyVersion.Read(revision, bytes, ValuePart.Head)
            : null;
    }
}
