using System.Buffers;

namespace Lutra.Storage.Bolt;

/// <summary>
/// Writes the pages of a bbolt file in order. The meta pages at the front name the root and the number of pages, so a file that is written
/// front to back is built twice: the first time only to measure it.
/// </summary>
/// <param name="target">Receives the bytes; null to measure only.</param>
internal sealed class BoltPages(IBufferWriter<byte>? target)
{
    public const int PageSizeBytes = 4096;

    private const ulong MetaCount = 2;

    /// <summary>Pages so far, including the meta pages.</summary>
    public ulong Count { get; private set; } = MetaCount;

    public long LengthBytes => checked((long)Count * PageSizeBytes);

    /// <param name="root">The measured root page of the tree of buckets.</param>
    /// <param name="pageCount">The measured number of pages.</param>
    public void WriteMetas(ulong root, ulong pageCount)
    {
        for (var number = 0UL; number < MetaCount; number++)
        {
            // Like in etcd's own files, both hold the same except the transaction.
            var page = Zeroed(PageSizeBytes);
            new BoltMeta(PageSizeBytes, root, pageCount, Transaction: 3 - number).Write(page, number);
            target!.Advance(page.Length);
        }
    }

    /// <summary>Writes a page with its overflow pages and returns its number.</summary>
    internal ulong Write(BoltPageBuilder page)
    {
        var number = Count;
        var pages = (page.SizeBytes + PageSizeBytes - 1) / PageSizeBytes;
        Count += (ulong)pages;
        if (target is null)
            return number;
        var bytes = Zeroed(pages * PageSizeBytes);
        page.Write(bytes, number, (uint)(pages - 1));
        target.Advance(bytes.Length);
        return number;
    }

    private Span<byte> Zeroed(int count)
    {
        var span = target!.GetSpan(count)[..count];
        span.Clear();
        return span;
    }
}
