using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Format;

/// <summary>
/// The unit that is read and verified at once. It has sorted entries, each u32 key length, u32 value length, u64 version, key, value; then
/// the offset of each entry (u32); u32 count; u32 <see cref="BlockChecksum"/>; little-endian. Immutable, so keys and values are returned
/// without a copy. They are valid as long as the view, because the block cache frees the memory of its blocks.
/// </summary>
internal sealed class Block
{
    public const int EntryHeaderBytes = 16;

    /// <summary>Set in the value length of an entry that has a <see cref="BlobReference"/>.</summary>
    public const int ReferenceMark = int.MinValue;

    public const int TrailerBytes = sizeof(int) + BlockChecksum.SizeBytes;

    /// <summary>A block of several entries is not larger than this, so the index above a larger one has its only key.</summary>
    public const int SharedBytesMax = 8 * 1024;

    private readonly ReadOnlyMemory<byte> memory;

    // Null for a block on the collected heap.
    private readonly NativeBuffer? buffer;
    private readonly int placesAt;

    private Block(ReadOnlyMemory<byte> memory, NativeBuffer? buffer, int placesAt, int count)
    {
        this.memory = memory;
        this.buffer = buffer;
        this.placesAt = placesAt;
        Count = count;
    }

    /// <summary>At least 1.</summary>
    public int Count { get; }

    /// <summary>The array that has the block; only on the collected heap.</summary>
    public byte[] HeapMemory => MemoryMarshal.TryGetArray(memory, out var bytes) ? bytes.Array! : throw new InvalidOperationException("The block is in the cache.");

    private ReadOnlySpan<byte> Bytes => buffer is not null ? buffer.GetSpan() : memory.Span;

    /// <summary>
    /// Takes ownership of <paramref name="bytes"/>, read from <paramref name="fileOffset"/>. Throws <see cref="DamagedFileException"/>
    /// unless they are a valid block.
    /// </summary>
    public static Block Parse(ArraySegment<byte> bytes, string path, long fileOffset) => Parse(bytes, null, bytes, path, fileOffset);

    /// <inheritdoc cref="Parse(ArraySegment{byte}, string, long)"/>
    public static Block Parse(NativeBuffer bytes, string path, long fileOffset) =>
        Parse(bytes.Memory, bytes, bytes.GetSpan(), path, fileOffset);

    private static Block Parse(ReadOnlyMemory<byte> memory, NativeBuffer? buffer, ReadOnlySpan<byte> bytes, string path, long fileOffset)
    {
        if (!BlockChecksum.IsSealed(bytes, fileOffset))
            throw new DamagedFileException(path, fileOffset, "block checksum mismatch");
        var count = bytes.Length < TrailerBytes ? 0 : BinaryPrimitives.ReadInt32LittleEndian(bytes[^TrailerBytes..]);
        if (count <= 0 || count > (bytes.Length - TrailerBytes) / (EntryHeaderBytes + sizeof(int)))
            throw new DamagedFileException(path, fileOffset, $"a block of {bytes.Length} bytes cannot hold {count} entries");
        var block = new Block(memory, buffer, bytes.Length - TrailerBytes - (count * sizeof(int)), count);
        if (!block.IsWellFormed())
            throw new DamagedFileException(path, fileOffset, "the block length does not match its entries");
        return block;
    }

    public ReadOnlySpan<byte> Key(int entry) => Key(Bytes, entry);

    public ulong Version(int entry) => Version(Bytes, entry);

    /// <summary>Whether the value is a <see cref="BlobReference"/>.</summary>
    public bool IsReference(int entry)
    {
        var bytes = Bytes;
        return Int(bytes, Place(bytes, entry) + 4) < 0;
    }

    public ReadOnlyMemory<byte> Value(int entry)
    {
        var (start, length) = ValueExtent(Bytes, entry);
        return memory.Slice(start, length);
    }

    public ReadOnlySpan<byte> ValueSpan(int entry)
    {
        var bytes = Bytes;
        var (start, length) = ValueExtent(bytes, entry);
        return bytes.Slice(start, length);
    }

    /// <summary>The first entry at or after this key and version; <see cref="Count"/> if there is none.</summary>
    public int FirstFrom(ReadOnlySpan<byte> key, ulong version)
    {
        var bytes = Bytes;
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            Prefetch(bytes, (low + middle) / 2);
            Prefetch(bytes, (middle + high) / 2);
            if (EntryOrder.Compare(Key(bytes, middle), Version(bytes, middle), key, version) < 0)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    /// <summary>Asks the processor to load the start of an entry. A search mostly waits for memory.</summary>
    private unsafe void Prefetch(ReadOnlySpan<byte> bytes, int entry)
    {
        if (!Sse.IsSupported)
            return;
        var start = (byte*)Unsafe.AsPointer(in bytes[Place(bytes, entry)]);
        Sse.Prefetch0(start);
        Sse.Prefetch0(start + 64);
    }

    /// <summary>Each entry begins at the end of the one before, and the last ends where the offsets begin.</summary>
    private bool IsWellFormed()
    {
        var bytes = Bytes;
        long end = 0;
        for (var entry = 0; entry < Count; entry++)
        {
            if (Place(bytes, entry) != end || end + EntryHeaderBytes > placesAt)
                return false;
            var (keyBytes, valueBytes) = (Int(bytes, (int)end), Int(bytes, (int)end + 4));
            var isReference = (valueBytes ^ ReferenceMark) is BlobReference.SizeBytes or BlobReference.ShortSizeBytes;
            if (isReference && keyBytes <= BlobReference.KeyBytesMax)
                valueBytes ^= ReferenceMark;
            if (keyBytes < 0 || valueBytes < 0)
                return false;
            end += EntryHeaderBytes + (long)keyBytes + valueBytes;
            if (end > placesAt)
                return false;
        }
        return end == placesAt;
    }

    private ReadOnlySpan<byte> Key(ReadOnlySpan<byte> bytes, int entry)
    {
        var place = Place(bytes, entry);
        return bytes.Slice(place + EntryHeaderBytes, Int(bytes, place));
    }

    private (int Start, int Length) ValueExtent(ReadOnlySpan<byte> bytes, int entry)
    {
        var place = Place(bytes, entry);
        return (place + EntryHeaderBytes + Int(bytes, place), Int(bytes, place + 4) & int.MaxValue);
    }

    private ulong Version(ReadOnlySpan<byte> bytes, int entry) => BinaryPrimitives.ReadUInt64LittleEndian(bytes[(Place(bytes, entry) + 8)..]);

    private int Place(ReadOnlySpan<byte> bytes, int entry) => Int(bytes, placesAt + (entry * sizeof(int)));

    private static int Int(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadInt32LittleEndian(bytes[at..]);
}
