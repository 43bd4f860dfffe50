using Lutra.Storage.Files;

namespace Lutra.Storage.Bolt;

/// <summary>
/// A bbolt file opened for reading. Any byte may be hostile: a <see cref="DamagedFileException"/> names the offset. Free lists, free pages
/// and bytes after the last page are ignored. No other process may write the file meanwhile.
/// </summary>
internal sealed class BoltFile
{
    /// <summary>The largest page with its overflow pages. Hostile files cannot make the reader allocate more.</summary>
    internal const int PageBytesMax = 128 * 1024 * 1024;

    // Several branch pages are in memory at a time, and bbolt keeps them small.
    private const int BranchBytesMax = 4 * 1024 * 1024;

    private readonly IFile file;
    private readonly BoltMeta meta;

    private BoltFile(IFile file, BoltMeta meta) => (this.file, this.meta) = (file, meta);

    public int PageSizeBytes => meta.PageSizeBytes;

    /// <summary>Used and free pages.</summary>
    public ulong PageCount => meta.PageCount;

    /// <summary>The tree of buckets.</summary>
    public BoltTree Top => new(meta.Root, default);

    /// <summary>Whether the file begins like a bbolt file; the rest is not checked.</summary>
    public static bool Recognises(IFile file)
    {
        ArgumentNullException.ThrowIfNull(file);
        return Newest(file) is not null;
    }

    /// <param name="file">The caller disposes it.</param>
    /// <exception cref="DamagedFileException">It is no bbolt file, or is truncated.</exception>
    public static BoltFile Open(IFile file)
    {
        ArgumentNullException.ThrowIfNull(file);
        if (Newest(file) is not { } meta)
            throw new DamagedFileException(file.Path, 0, "not an etcd database: both meta pages are invalid");
        if (meta.PageCount > (ulong)(file.Length / meta.PageSizeBytes))
        {
            throw new DamagedFileException(
                file.Path, file.Length, $"the file is truncated (expected {meta.PageCount} pages of {meta.PageSizeBytes} bytes); copy it again from its source");
        }
        return new BoltFile(file, meta);
    }

    /// <summary>Reads a page with its overflow pages into <paramref name="buffer"/>, which grows if necessary.</summary>
    internal (BoltPage Page, ReadOnlyMemory<byte> Bytes) ReadPage(ulong number, ref byte[] buffer)
    {
        if (number < 2 || number >= PageCount)
            throw Damaged(0, $"page {number} is out of range (the file has {PageCount} pages)");
        var offset = (long)number * PageSizeBytes;
        Span<byte> head = stackalloc byte[BoltPage.HeaderBytes];
        ReadExactly(head, offset);
        var page = BoltPage.Read(head);
        if (page.Number != number)
            throw Damaged(offset, $"page {number} has the page ID {page.Number} in its header");
        if (page.Overflow >= PageCount - number)
            throw Damaged(offset, $"page {number} extends beyond the end of the database");
        var lengthBytes = (page.Overflow + 1L) * PageSizeBytes;
        var lengthBytesMax = page.Kind == BoltPageKind.Branch ? BranchBytesMax : PageBytesMax;
        if (lengthBytes > lengthBytesMax)
            throw Damaged(offset, $"page {number} has {lengthBytes} bytes; the limit is {lengthBytesMax}");
        if (buffer.Length < lengthBytes)
            buffer = new byte[lengthBytes];
        ReadExactly(buffer.AsSpan(0, (int)lengthBytes), offset);
        return (page, buffer.AsMemory(0, (int)lengthBytes));
    }

    internal DamagedFileException Damaged(long offset, string reason) => new(file.Path, offset, reason);

    private void ReadExactly(Span<byte> target, long offset)
    {
        if (file.Read(target, offset) < target.Length)
            throw Damaged(file.Length, "the file is truncated");
    }

    /// <summary>
    /// Returns the newer valid one of the two meta pages. If the first one is damaged, the page size is unknown and the second is searched
    /// for.
    /// </summary>
    private static BoltMeta? Newest(IFile file)
    {
        if (MetaAt(file, 0) is { } first)
            return MetaAt(file, first.PageSizeBytes) is { } second && second.PageSizeBytes == first.PageSizeBytes && second.Transaction > first.Transaction ? second : first;
        for (var pageSizeBytes = BoltMeta.PageSizeBytesMin; pageSizeBytes <= BoltMeta.PageSizeBytesMax; pageSizeBytes *= 2)
        {
            if (MetaAt(file, pageSizeBytes) is { } found && found.PageSizeBytes == pageSizeBytes)
                return found;
        }
        return null;
    }

    private static BoltMeta? MetaAt(IFile file, long offset)
    {
        Span<byte> bytes = stackalloc byte[BoltMeta.SizeBytes];
        return BoltMeta.Read(bytes[..file.Read(bytes, offset)]);
    }
}
