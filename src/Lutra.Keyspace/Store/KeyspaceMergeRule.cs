using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Store;

/// <summary>
/// Lets merges drop versions that compaction made unreadable. It reads the compacted revision from the merged tables themselves, whose
/// first entry is the state record, and never uses a newer one from memory: after a power cut the log is replayed on these tables and may
/// still need the versions.
/// </summary>
internal sealed class KeyspaceMergeRule : IMergeRule
{
    internal HeldHistory Held { get; } = new();

    public IMergePass Begin(bool includesOldest) => new KeyspaceMergePass(includesOldest, Held.FloorMax);

    public bool IsReadable(TableView view, ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        ArgumentNullException.ThrowIfNull(view);
        var state = StateRecord.Load(view).WithFloorAtMost(Held.FloorMax);
        return key[0] switch
        {
            TableKeys.User => (long)version > state.Floor
                || (IsNewest(view, key, version, (ulong)state.Floor)
                    && ((long)version == state.Floor || !KeyVersion.IsTombstoneRecord(value))),
            TableKeys.Stamps => (long)version > state.Floor || IsNewest(view, key, version, (ulong)state.Floor),
            TableKeys.Revisions => (long)version >= state.Floor,
            TableKeys.RetiredSessions => false,
            TableKeys.Idempotency => IsNewest(view, key, version, ulong.MaxValue) && !IdempotencyRecord.ReadHead(value).IsForgotten(state),
            _ => IsNewest(view, key, version, ulong.MaxValue) && !KeyspaceMergePass.IsEnded(key[0], value),
        };
    }

    public bool IsDeletion(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key[0] == TableKeys.User ? KeyVersion.IsTombstoneRecord(value) : KeyspaceMergePass.IsEnded(key[0], value);

    /// <summary>The first byte of a client's value tells whether it is a tombstone, and nothing else matters.</summary>
    bool IMergeRule.AllowsBlob(ReadOnlySpan<byte> key) => key[0] == TableKeys.User;

    bool IMergeRule.MayBeSkipped(ReadOnlySpan<byte> key) => key[0] is TableKeys.User or TableKeys.Leases or TableKeys.LeaseKeys;

    bool IMergeRule.IsChangeRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key[0] == TableKeys.Revisions || (key[0] == TableKeys.User && KeyVersion.IsTombstoneRecord(value));

    private static bool IsNewest(TableView view, ReadOnlySpan<byte> key, ulong version, ulong versionMax) =>
        view.TryGetVersion(key, versionMax, out var newest) && newest == version;
}
