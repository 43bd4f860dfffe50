using System.Collections.Immutable;

namespace Lutra.Storage.Tables;

/// <summary>
/// Divides the entries of a memtable between a blob table and the table that refers to it. Each method is an <see cref="EntryCopy"/>.
/// </summary>
internal sealed class BlobSeparation(ulong group, TableOptions options, IMergeRule rule)
{
    // A blob costs two more copies of its key and about 100 bytes. These thresholds keep that overhead below a quarter of the value.
    private const int UnlistedValueBytesMin = 512;
    private const int UnlistedValueBytesPerKeyByte = 8;

    // Read once, because both methods must choose the same entries.
    private readonly ImmutableArray<byte[]> unlisted = options.Unlisted?.Current ?? [];

    public bool MayFindBlobs(Memtable memtable) =>
        memtable.LongestValueBytes > options.InlineValueBytesMax
        || (memtable.LongestValueBytes > UnlistedValueBytesMin && !unlisted.IsEmpty);

    public int CopyBlob(TableCursor source, TableWriter writer)
    {
        var key = source.Key;
        var value = source.Value.Span;
        if (!IsBlob(key, value))
            return 0;
        CoveragePoints.BlobWritten.Hit();
        Span<byte> blobKey = stackalloc byte[BlobReference.GroupBytes + key.Length];
        BlobReference.WriteBlobKey(blobKey, group, key);
        writer.Append(blobKey, source.Version, value);
        return value.Length;
    }

    public int CopyEntry(TableCursor source, TableWriter writer)
    {
        var key = source.Key;
        var value = source.Value.Span;
        if (!IsBlob(key, value))
        {
            writer.Append(key, source.Version, value);
            return value.Length;
        }
        Span<byte> reference = stackalloc byte[BlobReference.SizeBytes];
        BlobReference.Write(reference, group, value);
        writer.Append(key, source.Version, reference, isReference: true);
        return reference.Length;
    }

    private bool IsBlob(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        (value.Length > Math.Max(options.InlineValueBytesMax, BlobReference.HeadBytes)
            || (value.Length > UnlistedValueBytesMin + (key.Length * UnlistedValueBytesPerKeyByte) && IsUnlisted(key)))
        && key.Length <= BlobReference.KeyBytesMax && rule.AllowsBlob(key);

    private bool IsUnlisted(ReadOnlySpan<byte> key)
    {
        foreach (var prefix in unlisted)
        {
            if (key.StartsWith(prefix))
                return true;
        }
        return false;
    }
}
