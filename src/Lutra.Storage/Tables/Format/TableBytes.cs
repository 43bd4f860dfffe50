using Lutra.Storage.Checksums;

namespace Lutra.Storage.Tables.Format;

/// <summary>The bytes of a table that is being encoded. It keeps those that are not written to the file yet.</summary>
internal sealed class TableBytes
{
    // The default step, and the entry that ends it.
    private const int StepBytes = 1280 * 1024;

    private byte[] pending = new byte[64 * 1024];
    private int pendingBytes;

    /// <summary>Valid until the next call.</summary>
    public ReadOnlyMemory<byte> Pending => pending.AsMemory(0, pendingBytes);

    public long LengthBytes { get; private set; }

    /// <summary>CRC32C of all bytes so far.</summary>
    public uint Checksum { get; private set; }

    public void ClearPending() => pendingBytes = 0;

    public BlockHandle Append(ReadOnlySpan<byte> bytes)
    {
        var target = Reserve(bytes.Length);
        bytes.CopyTo(target);
        return Advance(target);
    }

    /// <summary>Appends the finished block and clears the builder.</summary>
    public BlockHandle Append(BlockBuilder block)
    {
        var handle = Append(block.Finish(LengthBytes));
        block.Clear();
        return handle;
    }

    /// <summary>Appends a block with one entry.</summary>
    public BlockHandle AppendLarge(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        var target = Reserve(BlockBuilder.SizeOfSingle(key.Length, value.Length));
        BlockBuilder.WriteSingle(target, LengthBytes, key, version, value);
        return Advance(target) with { IsMarkedLarge = true };
    }

    private Span<byte> Reserve(int sizeBytes)
    {
        if (pending.Length - pendingBytes < sizeBytes)
        {
            // Doubling up to the size of a step would leave several large arrays behind for each table.
            var leastBytes = Math.Max(StepBytes, pending.Length * 2);
            var grown = GC.AllocateUninitializedArray<byte>(Math.Max(checked(pendingBytes + sizeBytes), leastBytes));
            Pending.CopyTo(grown);
            pending = grown;
        }
        return pending.AsSpan(pendingBytes, sizeBytes);
    }

    private BlockHandle Advance(ReadOnlySpan<byte> added)
    {
        var handle = new BlockHandle(LengthBytes, added.Length);
        pendingBytes += added.Length;
        LengthBytes += added.Length;
        Checksum = Crc32C.Extend(Checksum, added);
        return handle;
    }
}
