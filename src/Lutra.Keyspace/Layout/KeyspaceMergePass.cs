using Lutra.Keyspace.Model;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// Decides for entries in table order which are alive, judged by the newest state record among them. Of small states only the newest
/// version is alive. Of a client's key and of the stamps
/// every version above the compacted revision is alive, and the newest one at or below it, unless that is a tombstone that hides nothing.
/// </summary>
/// <param name="floorMax">Applies instead of a higher compacted revision in the state record.</param>
internal sealed class KeyspaceMergePass(bool includesOldest, long floorMax = long.MaxValue) : IMergePass
{
    private StateRecord state = StateRecord.Initial;
    private byte[] lastKey = new byte[256];
    private int lastKeyBytes;

    // A version of the current key at or below the floor was found, so all that follow are unreadable.
    private bool floorIsCovered;

    /// <summary>Judges all tables together by this compacted revision; -1 if nothing was compacted.</summary>
    public KeyspaceMergePass(long floor)
        : this(includesOldest: true) => state = StateRecord.Initial with { Floor = floor };

    public bool Keep(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        var isNewest = !key.SequenceEqual(lastKey.AsSpan(0, lastKeyBytes));
        if (isNewest)
            Remember(key);
        return key[0] switch
        {
            TableKeys.User => KeepVersion(isNewest, version, KeyVersion.IsTombstoneRecord(value)),
            TableKeys.Stamps => KeepVersion(isNewest, version, isTombstone: false),
            TableKeys.Revisions => (long)version >= state.Floor,
            TableKeys.Small => isNewest && KeepSmall(key, value),
            TableKeys.RetiredSessions => false,
            TableKeys.Leases or TableKeys.LeaseKeys or TableKeys.Users or TableKeys.Roles or TableKeys.Issuers or TableKeys.Quotas =>
                isNewest && !(includesOldest && IsEnded(key[0], value)),
            TableKeys.Idempotency => isNewest && !IdempotencyRecord.ReadHead(value).IsForgotten(state),
            var space => throw new FormatException($"The tables contain the unknown key prefix {space:x2}."),
        };
    }

    /// <summary>Whether the newest record of a lease, an attached key, a user or a role says that it is gone.</summary>
    public static bool IsEnded(byte space, ReadOnlySpan<byte> value) => space switch
    {
        TableKeys.Leases => LeaseRecord.IsEnded(value),
        TableKeys.LeaseKeys => AttachmentRecord.IsDetached(value),
        TableKeys.Users or TableKeys.Roles or TableKeys.Issuers or TableKeys.Quotas => AuthRecords.IsGone(value),
        _ => false,
    };

    private bool KeepVersion(bool isNewest, ulong version, bool isTombstone)
    {
        if (isNewest)
            floorIsCovered = false;
        if ((long)version > state.Floor)
            return true;
        if (floorIsCovered)
        {
            KeyspaceCoverage.VersionBelowFloorDropped.Hit();
            return false;
        }
        floorIsCovered = true;
        // Like etcd, a tombstone at exactly the floor stays, because a watch from there must see it. One below it stays only while it may
        // hide something older.
        KeyspaceCoverage.TombstoneDropped.HitIf((long)version != state.Floor && includesOldest && isTombstone);
        return (long)version == state.Floor || !isTombstone || !includesOldest;
    }

    private bool KeepSmall(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.SequenceEqual(TableKeys.State))
            state = StateRecord.Read(value.ToArray()).WithFloorAtMost(floorMax);
        return true;
    }

    private void Remember(ReadOnlySpan<byte> key)
    {
        if (lastKey.Length < key.Length)
            lastKey = new byte[key.Length * 2];
        key.CopyTo(lastKey);
        lastKeyBytes = key.Length;
    }
}
