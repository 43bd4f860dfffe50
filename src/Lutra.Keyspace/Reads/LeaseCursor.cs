using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Lists leases, or the keys that are attached to them, as keys without values. Leases have no history, so two passes agree only on one view.
/// </summary>
internal sealed class LeaseCursor : ResultCursor
{
    private readonly byte[] prefix;
    private readonly Action<KeyRange>? check;
    private byte[] next;

    private LeaseCursor(byte[] prefix, Action<KeyRange>? check) => (this.prefix, next, this.check) = (prefix, prefix, check);

    public static LeaseCursor OfLeases() => new([TableKeys.Leases], check: null);

    /// <param name="lease">Null for the keys of all leases.</param>
    /// <param name="check">Throws for a key that the caller may not use.</param>
    public static LeaseCursor OfKeys(long? lease, Action<KeyRange>? check)
    {
        var prefix = new byte[TableKeys.LeaseBytes];
        TableKeys.WriteLeaseKeys(prefix, lease ?? 0);
        return new(lease is null ? prefix[..1] : prefix, check);
    }

    public override void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax)
    {
        var cursor = view.OpenKeys();
        for (var isValid = cursor.Seek(next); isValid && cursor.Key.StartsWith(prefix);)
        {
            var isLive = LeaseReader.TryReadLive(cursor, out _);
            if (budget-- <= 0 || (isLive && !Offer(cursor, sink)))
            {
                next = cursor.Key.ToArray();
                return;
            }

            isValid = isLive ? cursor.Next() : cursor.SkipDeleted(ulong.MaxValue);
        }

        IsDone = true;
    }

    public override void Rewind() => (next, IsDone) = (prefix, false);

    private bool Offer(KeyCursor cursor, IKeySink sink)
    {
        var key = cursor.Key[TableKeys.LeaseBytes..];
        check?.Invoke(KeyRange.Single(key.ToArray()));
        return new KeyVersion { Lease = TableKeys.ReadLease(cursor.Key) }.TryAddTo(sink, key, withValue: false);
    }
}
