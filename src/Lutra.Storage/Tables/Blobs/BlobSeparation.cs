using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Blobs;

/// <summary>
/// Divides the entries of a memtable between a blob table and the table that refers to it. Each has an <see cref="EntryCopy"/>.
/// </summary>
/// <param name="valueBytesMax">A longer value becomes a blob if the rule allows it.</param>
internal sealed class BlobSeparation(ulong group, int valueBytesMax, IMergeRule rule)
{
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

    public bool IsBlob(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        value.Length > Math.Max(valueBytesMax, BlobReference.HeadBytes)
        && key.Length <= BlobReference.KeyBytesMax && rule.AllowsBlob(key);
}
