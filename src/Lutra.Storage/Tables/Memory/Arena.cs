using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Lutra.Storage.Tables.Memory;

/// <summary>
/// Append-only memory in chunks with 32-bit references, so that a memtable costs the garbage collector only a few arrays. One writer;
/// readers may follow references that they got by an acquiring read.
/// </summary>
/// <remarks>A reference is a chunk number (15 bits) and an offset in units of 8 bytes (17 bits). 0 is null.</remarks>
internal sealed class Arena(ChunkPool? pool = null)
{
    public const int ChunkBytesMax = 1 << 20;

    private const int FirstChunkBytes = 1 << 16;
    private const int SlabBytes = 4096;
    private const int CacheLineBytes = 64;
    private const int OffsetBits = 17;
    private const int ChunksMax = 1 << (32 - OffsetBits);

    private byte[][] chunks = [GC.AllocateUninitializedArray<byte>(FirstChunkBytes)];
    private int chunkCount = 1;
    private int current;

    // The first 8 bytes stay unused, so that no reference is 0.
    private int usedInCurrent = 8;

    /// <summary>Allocates <paramref name="sizeBytes"/> contiguous bytes, 8-byte aligned and not cleared.</summary>
    public uint Allocate(int sizeBytes)
    {
        var size = Aligned(sizeBytes);
        if (size > chunks[current].Length - usedInCurrent)
        {
            // A large allocation gets its own chunk, and the current one stays in use.
            if (size > ChunkBytesMax / 4)
                return (uint)AddChunk(size) << OffsetBits;
            current = AddChunk(Math.Max(size, Math.Min(ChunkBytesMax, chunks[current].Length * 2)));
            usedInCurrent = 0;
        }
        var reference = ((uint)current << OffsetBits) | ((uint)usedInCurrent >> 3);
        usedInCurrent += size;
        return reference;
    }

    /// <summary>The same, next to the last allocation from <paramref name="slab"/> unless it is large.</summary>
    public uint Allocate(int sizeBytes, ref Slab slab)
    {
        var size = Aligned(sizeBytes);
        if (size > SlabBytes / 16)
            return Allocate(size);
        if (size > slab.FreeBytes)
            slab = new Slab(Allocate(SlabBytes), SlabBytes);
        var reference = slab.Free;
        slab = new Slab(reference + ((uint)size >> 3), slab.FreeBytes - size);
        return reference;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref byte At(uint reference) => ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(ChunkOf(reference)), OffsetOf(reference));

    /// <summary>Asks the processor to load the cache line that the reference points into, and the next.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public unsafe void Prefetch(uint reference)
    {
        if (!Sse.IsSupported)
            return;
        var start = (byte*)Unsafe.AsPointer(ref At(reference));
        Sse.Prefetch0(start);
        Sse.Prefetch0(start + CacheLineBytes);
    }

    public ReadOnlyMemory<byte> Memory(uint reference, int lengthBytes) => new(ChunkOf(reference), OffsetOf(reference), lengthBytes);

    /// <summary>Returns the memory to the pool. No reference may be followed afterwards.</summary>
    public void Free()
    {
        foreach (var chunk in chunks.AsSpan(0, chunkCount))
            pool?.Return(chunk);
    }

    // Volatile, so that the compiler does not read the field once for a whole loop: a later reference may need a newer array.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private byte[] ChunkOf(uint reference) => Volatile.Read(ref chunks)[reference >> OffsetBits];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int OffsetOf(uint reference) => (int)(reference & ((1u << OffsetBits) - 1)) << 3;

    private static int Aligned(int sizeBytes) => checked(sizeBytes + 7) & ~7;

    private int AddChunk(int sizeBytes)
    {
        if (chunkCount == ChunksMax)
            throw new InvalidOperationException($"The memtable reached its limit of {ChunksMax} chunks without being flushed.");
        var chunk = pool?.Rent(sizeBytes) ?? GC.AllocateUninitializedArray<byte>(sizeBytes);
        if (chunkCount == chunks.Length)
        {
            var grown = new byte[chunkCount * 2][];
            chunks.CopyTo(grown, 0);
            grown[chunkCount] = chunk;
            // Readers may see either array: their references point to chunks that are in both.
            Volatile.Write(ref chunks, grown);
        }
        else
        {
            chunks[chunkCount] = chunk;
        }
        return chunkCount++;
    }

    /// <summary>The unused end of a page's worth of memory. The default has no room, and gets some at its first use.</summary>
    public readonly record struct Slab(uint Free, int FreeBytes);
}
