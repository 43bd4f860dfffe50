using Lutra.Storage.Bytes;

namespace Lutra.Storage.Tables.Skipping;

/// <summary>Numbers puts, and remembers the keys of the latest ones, which a reader's view may lack. Not thread-safe.</summary>
internal sealed class RecentPuts
{
    private const int KeysMax = 1024;
    private const int KeyBytesMax = 1024;

    // Indexed by the sequence number. A long key is truncated, and then stands for all keys with that prefix.
    private readonly ByteWriter?[] keys = new ByteWriter?[KeysMax];

    /// <summary>The sequence number of the next put. A view with this number contains all earlier puts.</summary>
    public long Sequence { get; private set; }

    public void Add(ReadOnlySpan<byte> key)
    {
        var slot = keys[Sequence++ % KeysMax] ??= new ByteWriter(capacityBytes: 32);
        slot.Clear();
        slot.Raw(Truncate(key));
    }

    /// <summary>Records that any key may have changed.</summary>
    public void AddAll() => Sequence += KeysMax + 1;

    /// <summary>False if no key between the bounds, both included, has been put since a view with this sequence number was taken.</summary>
    public bool MayHaveChanged(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, long sequence)
    {
        if (Sequence - sequence > KeysMax)
            return true;
        for (; sequence < Sequence; sequence++)
        {
            var key = keys[sequence % KeysMax]!.Written;
            if (key.SequenceCompareTo(Truncate(first)) >= 0 && key.SequenceCompareTo(last) <= 0)
                return true;
        }

        return false;
    }

    private static ReadOnlySpan<byte> Truncate(ReadOnlySpan<byte> key) => key[..Math.Min(key.Length, KeyBytesMax)];
}
