using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Hides staged changes for good, in slices. Versions cannot be taken out of the tables, so each key that has a staged one gets its
/// published state once more, in a revision above them. The caller must compact the store past that revision.
/// </summary>
/// <param name="published">The store's revision.</param>
/// <param name="revision">Above all that is staged.</param>
internal sealed class StagedRollback(TableStore tables, ForeignKeys keys, long published, long revision)
{
    private const int SliceKeys = 16 * 1024;

    private byte[] next = [TableKeys.User];
    private uint sub;

    /// <summary>Rolls back keys until the slice is full or none remain.</summary>
    public Work Advance(ulong index)
    {
        using var view = tables.PinUnpublished().Renewable();
        var cursor = view.OpenKeys();
        for (var (found, left) = (cursor.Seek(next), SliceKeys); found && cursor.Key[0] == TableKeys.User; found = cursor.Next())
        {
            if (left-- == 0 || (left < SliceKeys - 1 && tables.IsSliceFull))
            {
                next = cursor.Key.ToArray();
                return Work.Unfinished;
            }

            if (!view.TryGetVersion(cursor.Key, ulong.MaxValue, out var newest) || newest <= (ulong)published)
                continue;
            var version = cursor.TryGet((ulong)published, out var at, out var bytes)
                ? KeyVersion.Read(at, bytes) with { ModRevision = revision, Sub = sub++ }
                : ForeignChange.Deletion(revision, sub++);
            keys.Put(cursor.Key[1..], version, version.Value, isIndexed: false, index);
        }

        return Work.Finished;
    }
}
