using System.Buffers;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>Memory outside the collected heap, until it is taken back. It is also the entry of the <see cref="BlockCache"/>.</summary>
internal sealed unsafe class NativeBuffer(nint address, int sizeBytes) : MemoryManager<byte>
{
    /// <summary>The next entry of the same bucket.</summary>
    internal NativeBuffer? Next;

    private byte* start = (byte*)address;

    public int SizeBytes => sizeBytes;

    public (ulong Table, long Offset) Key { get; set; }

    public Block? Block { get; set; }

    /// <summary>Readers may set it while it is cleared: the block then stays one round longer or shorter.</summary>
    public bool WasUsed { get; set; }

    public override Span<byte> GetSpan() => start != null ? new(start, sizeBytes) : throw new ObjectDisposedException(nameof(NativeBuffer));

    public override MemoryHandle Pin(int elementIndex = 0) => new(start + elementIndex);

    public override void Unpin()
    {
    }

    /// <summary>Ends the use of the memory.</summary>
    /// <returns>Its address.</returns>
    public nint TakeBack()
    {
        var address = (nint)start;
        start = null;
        return address;
    }

    protected override void Dispose(bool disposing)
    {
        // The memory belongs to BlockMemory.
    }
}
