using System.Collections.Concurrent;
using System.Diagnostics;

namespace Lutra.Storage.Tables.Memory;

/// <summary>
/// Passes the memory of flushed values on to the next memtable, because new memory costs a fault for each page. It holds chunks weakly, so
/// a full collection frees those that are not in use.
/// </summary>
internal sealed class ChunkPool
{
    private readonly ConcurrentQueue<WeakReference<byte[]>> returned = new();
    private readonly Stack<WeakReference<byte[]>> free = new();

    /// <summary>Not cleared. Applier only.</summary>
    public byte[] Rent(int sizeBytes)
    {
        while (sizeBytes == Arena.ChunkBytesMax && free.TryPop(out var weak))
        {
            if (weak.TryGetTarget(out var chunk))
                return chunk;
        }
        return GC.AllocateUninitializedArray<byte>(sizeBytes);
    }

    /// <summary>No view can read the chunk any more. Thread-safe.</summary>
    public void Return(byte[] chunk) => returned.Enqueue(new WeakReference<byte[]>(chunk));

    /// <summary>Makes the returned chunks available to <see cref="Rent"/>. Applier only.</summary>
    public void Recycle()
    {
        while (returned.TryDequeue(out var weak))
        {
            if (!weak.TryGetTarget(out var chunk))
                continue;
            Spoil(chunk);
            if (chunk.Length == Arena.ChunkBytesMax)
                free.Push(weak);
        }
    }

    /// <summary>Lets tests fail if a reader uses a value after the end of its view.</summary>
    [Conditional("DEBUG")]
    private static void Spoil(Span<byte> chunk) => chunk.Fill(0xDD);
}
