using Lutra.Storage.Files;

namespace Lutra.Storage.Log.Segments;

internal sealed class Segment(ulong number, IFile file, int sizeBytes)
{
    // The page cache keeps a file in pieces as large as its writes, and a small sync later writes and marks a whole piece.
    private static readonly byte[] zeros = new byte[64 * 1024];

    public ulong Number => number;

    public IFile File => file;

    /// <summary>Changes only while the segment is a spare, under the lock of <see cref="SpareSegments"/>.</summary>
    public int SizeBytes { get; set; } = sizeBytes;

    /// <summary>The end of the zeros that were written, not only allocated. A sync before it changes no metadata.</summary>
    public int ZerosEnd { get; set; }

    /// <summary>0 while the segment is a spare.</summary>
    public ulong FirstBatch { get; set; }

    /// <summary>A segment with readers is not overwritten. Guarded by the lock of <see cref="DurableLog"/>.</summary>
    public int Readers { get; set; }

    /// <summary>The segment is recycled when its last reader has finished. Guarded by the same lock.</summary>
    public bool IsDropped { get; set; }

    /// <summary>Damage in this segment or near it. The writer then leaves it, and it is deleted instead of being used again.</summary>
    public DamagedFileException? Damage { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void WriteZeros(int from, int end)
    {
        for (; from < end; from += zeros.Length)
            file.Write(zeros.AsSpan(0, Math.Min(zeros.Length, end - from)), from);
        ZerosEnd = end;
    }
}
