using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// A bounded amount of memory for blocks. The memory of one block goes to the next one of about the same size. The system's allocator
/// would keep it for the thread that had allocated it, and take as much again for others. Not thread-safe.
/// </summary>
/// <remarks>
/// Sizes follow those of the values, so one may never occur again. Used and unused memory together therefore stay near the peak of the
/// used memory.
/// </remarks>
internal sealed unsafe class BlockMemory(long capacityBytes)
{
    private const int GranuleBytes = 1024;
    private const int SlackBytes = 16 * 1024 * 1024;

    private readonly Dictionary<int, Stack<nint>> unused = [];
    private long usedBytes;

    // Of the used memory, since the unused was last freed.
    private long peakBytes;

    public long UsedBytes => Volatile.Read(ref usedBytes);

    /// <summary>Kept for the next blocks.</summary>
    public long UnusedBytes { get; private set; }

    /// <summary>What a block takes, with the unused rest.</summary>
    public static int Reserved(int sizeBytes) => checked(sizeBytes + GranuleBytes - 1) & -GranuleBytes;

    /// <returns>Null if there is no room.</returns>
    public NativeBuffer? TryRent(int sizeBytes)
    {
        var reserved = Reserved(sizeBytes);
        if (usedBytes + reserved > capacityBytes)
            return null;
        if (unused.TryGetValue(reserved, out var same) && same.TryPop(out var address))
        {
            UnusedBytes -= reserved;
        }
        else
        {
            if (usedBytes + UnusedBytes + reserved > Math.Min(capacityBytes, peakBytes + SlackBytes))
                FreeUnused();
            address = (nint)NativeMemory.Alloc((nuint)reserved);
        }
        usedBytes += reserved;
        peakBytes = Math.Max(peakBytes, usedBytes);
        return new NativeBuffer(address, sizeBytes);
    }

    public void Return(NativeBuffer buffer)
    {
        Spoil(buffer.GetSpan());
        var reserved = Reserved(buffer.SizeBytes);
        if (!unused.TryGetValue(reserved, out var same))
            unused[reserved] = same = new Stack<nint>();
        same.Push(buffer.TakeBack());
        usedBytes -= reserved;
        UnusedBytes += reserved;
    }

    /// <summary>Gives back to the system what no block uses.</summary>
    public void FreeUnused()
    {
        foreach (var same in unused.Values)
        {
            foreach (var address in same)
                NativeMemory.Free((void*)address);
        }
        unused.Clear();
        (UnusedBytes, peakBytes) = (0, usedBytes);
    }

    /// <summary>Lets tests fail if a reader uses a block after the end of its view.</summary>
    [Conditional("DEBUG")]
    private static void Spoil(Span<byte> block) => block.Fill(0xDD);
}
