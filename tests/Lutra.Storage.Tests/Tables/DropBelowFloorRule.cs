using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

/// <summary>
/// A small version of the keyspace's rule. Of the versions of a key at or below the floor, only the newest stays; if nothing older is left
/// out, not even that one if its value is empty (a deletion). Reads at or above the floor must not notice.
/// </summary>
internal sealed class DropBelowFloorRule : IMergeRule
{
    public ulong Floor { get; set; }

    public int Dropped { get; private set; }

    /// <summary>The number of entries that samples have checked.</summary>
    public int Checked { get; private set; }

    public IMergePass Begin(bool includesOldest) => new Pass(this, Floor, includesOldest);

    public bool IsReadable(TableView view, ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        Checked++;
        return version > Floor || (view.TryGet(key, Floor, out var newest, out _) && newest == version && !value.IsEmpty);
    }

    public bool IsDeletion(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => value.IsEmpty;

    public bool AllowsBlob(ReadOnlySpan<byte> key) => true;

    bool IMergeRule.MayBeSkipped(ReadOnlySpan<byte> key) => true;

    private sealed class Pass(DropBelowFloorRule rule, ulong floor, bool includesOldest) : IMergePass
    {
        private byte[]? keyBelowFloor;

        public bool Keep(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
        {
            if (version > floor)
                return true;
            var isNewestBelow = keyBelowFloor is null || !key.SequenceEqual(keyBelowFloor);
            keyBelowFloor = key.ToArray();
            if (isNewestBelow && !(value.IsEmpty && includesOldest))
                return true;
            rule.Dropped++;
            return false;
        }
    }
}
