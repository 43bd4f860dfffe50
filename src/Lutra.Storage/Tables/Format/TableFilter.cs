using Lutra.Storage.Files;

namespace Lutra.Storage.Tables.Format;

/// <summary>
/// A Bloom filter over the keys of a table, with a false positive rate of about 1 in 80. A key sets 6 bits in one line of 64 bytes, so a
/// lookup costs one CPU cache miss. On disk: the lines, then u32 <see cref="BlockChecksum"/>.
/// </summary>
internal sealed class TableFilter
{
    private const int LineBytes = 64;
    private const int LineBits = LineBytes * 8;
    private const int BitsPerKey = 10;
    private const int BitsSetPerKey = 6;

    // A filter is read as a whole: beyond this size it becomes less precise instead of larger.
    private const long LinesMax = (256 << 20) / LineBytes;

    public const int SizeBytesMax = (int)(LinesMax * LineBytes) + BlockChecksum.SizeBytes;

    // The lines, then the checksum.
    private readonly byte[] bytes;

    private TableFilter(byte[] bytes) => this.bytes = bytes;

    public static TableFilter For(long keyCountMax)
    {
        var lines = Math.Clamp(((keyCountMax * BitsPerKey) + LineBits - 1) / LineBits, 1, LinesMax);
        return new TableFilter(new byte[(lines * LineBytes) + BlockChecksum.SizeBytes]);
    }

    /// <summary>Takes ownership of <paramref name="bytes"/>.</summary>
    public static TableFilter Parse(byte[] bytes, string path, long fileOffset)
    {
        if (!BlockChecksum.IsSealed(bytes, fileOffset))
            throw new DamagedFileException(path, fileOffset, "filter checksum mismatch");
        if (bytes.Length < LineBytes + BlockChecksum.SizeBytes || (bytes.Length - BlockChecksum.SizeBytes) % LineBytes != 0)
            throw new DamagedFileException(path, fileOffset, $"invalid filter length {bytes.Length}");
        return new TableFilter(bytes);
    }

    public void Add(ulong hash)
    {
        var line = Line(hash);
        var (bit, step) = FirstBit(hash);
        for (var i = 0; i < BitsSetPerKey; i++, bit += step)
            line[(int)(bit % LineBits) >> 3] |= (byte)(1 << (int)(bit & 7));
    }

    public bool MayContain(ulong hash)
    {
        var line = Line(hash);
        var (bit, step) = FirstBit(hash);
        for (var i = 0; i < BitsSetPerKey; i++, bit += step)
        {
            if ((line[(int)(bit % LineBits) >> 3] & (1 << (int)(bit & 7))) == 0)
                return false;
        }
        return true;
    }

    /// <summary>The finished filter for <paramref name="fileOffset"/>.</summary>
    public ReadOnlySpan<byte> Finish(long fileOffset)
    {
        BlockChecksum.Seal(bytes, fileOffset);
        return bytes;
    }

    // The upper half of the hash selects the line, the lower half the bits.
    private Span<byte> Line(ulong hash)
    {
        var lines = (ulong)((bytes.Length - BlockChecksum.SizeBytes) / LineBytes);
        return bytes.AsSpan((int)(((hash >> 32) * lines) >> 32) * LineBytes, LineBytes);
    }

    private static (uint Bit, uint Step) FirstBit(ulong hash) => ((uint)hash, ((uint)hash >> 15) | 1);
}
