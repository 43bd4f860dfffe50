using Lutra.Keyspace.Layout;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>Reads leases and their attached keys from the tables.</summary>
internal static class LeaseReader
{
    /// <summary>False if no key is attached to any lease. Then nobody has to read a large value to learn its lease.</summary>
    public static bool MayHaveKeys(TableView tables)
    {
        using var cursor = tables.OpenCursor();
        try
        {
            return cursor.Seek([TableKeys.LeaseKeys], ulong.MaxValue) && cursor.Key[0] == TableKeys.LeaseKeys;
        }
        catch (DamagedFileException)
        {
            // The keys themselves name their leases. The scrubber reports the damage.
            return true;
        }
    }

    /// <summary>The keys attached to a lease, sorted, beginning at <paramref name="from"/>. They are read as they are enumerated.</summary>
    public static IEnumerable<byte[]> KeysOf(TableView tables, long lease, ReadOnlyMemory<byte> from = default) =>
        KeysOf(tables.OpenKeys(), lease, from);

    /// <summary>The same for many leases in the order of the tables, which share one cursor so that each block is read once.</summary>
    public static IEnumerable<byte[]> KeysOf(KeyCursor cursor, long lease, ReadOnlyMemory<byte> from = default)
    {
        var head = new byte[TableKeys.LeaseBytes];
        TableKeys.WriteLeaseKeys(head, lease);
        for (var found = cursor.SeekForward([.. head, .. from.Span]); found && cursor.Key.StartsWith(head);)
        {
            var isLive = TryReadLive(cursor, out _);
            if (isLive)
                yield return cursor.Key[TableKeys.LeaseBytes..].ToArray();
            found = isLive ? cursor.Next() : cursor.SkipDeleted(ulong.MaxValue);
        }
    }

    /// <summary>Reads the record of the lease or the attached key at a cursor. False if that has ended.</summary>
    public static bool TryReadLive(KeyCursor cursor, out ReadOnlyMemory<byte> record) =>
        cursor.TryGet(ulong.MaxValue, out _, out record) && !KeyspaceMergePass.IsEnded(cursor.Key[0], record.Span);

    /// <summary>False for 0, which stands for no lease.</summary>
    public static bool HasEnded(TableView tables, long lease) => lease != 0 && Find(tables, lease) is null;

    public static LeaseRecord? Find(TableView tables, long lease)
    {
        Span<byte> key = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLease(key, lease);
        return tables.TryGet(key, ulong.MaxValue, out _, out var bytes) ? LeaseRecord.Read(bytes) : null;
    }

    /// <summary>
    /// Up to <paramref name="countMax"/> leases above <paramref name="after"/>, by number; negative numbers come last, as in the tables.
    /// </summary>
    public static List<GrantedLease> Leases(TableView tables, long after, int countMax)
    {
        List<GrantedLease> leases = [];
        if (after == -1)
            return leases;
        Span<byte> key = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLease(key, unchecked(after + 1));
        var cursor = tables.OpenKeys();
        for (var found = cursor.Seek(key); found && cursor.Key[0] == TableKeys.Leases && leases.Count < countMax;)
        {
            var isLive = TryReadLive(cursor, out var bytes);
            if (isLive && LeaseRecord.Read(bytes) is { } record)
                leases.Add(new GrantedLease(TableKeys.ReadLease(cursor.Key), record.TtlSeconds, record.RemainingSeconds));
            found = isLive ? cursor.Next() : cursor.SkipDeleted(ulong.MaxValue);
        }

        return leases;
    }
}

/// <param name="Now">Null if the lease has ended, unless <paramref name="ExpiryRefusedInTerm"/> is set.</param>
/// <param name="ExpiryRefusedInTerm">Not 0: an alarm refused the expiry that the leader of this term requested, and it must be requested
/// again later.</param>
internal readonly record struct LeaseChange(long Lease, GrantedLease? Now, ulong ExpiryRefusedInTerm = 0);

/// <param name="TtlSeconds">The granted time.</param>
/// <param name="RemainingSeconds">The remaining time that a leader stored; 0 means all of it.</param>
internal readonly record struct GrantedLease(long Lease, long TtlSeconds, long RemainingSeconds);
