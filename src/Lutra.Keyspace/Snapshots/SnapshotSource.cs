using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Views;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// The entries of a view for a snapshot, without history: a restored cluster begins at a new revision with everything before it compacted.
/// Reads everything once in bounded memory and blocks nobody.
/// </summary>
internal sealed class SnapshotSource : ISnapshotEntries, IDisposable
{
    private readonly KeyspaceMergePass alive = new(includesOldest: true);
    private readonly TableCursor cursor;
    private readonly ByteWriter state = new();

    // Replaces the attachments in the tables if those include changes that a follower has staged; otherwise null.
    private readonly IEnumerator<byte[]>? attachments;
    private byte[] lastUserKey = [];
    private int lastUserKeyBytes;
    private bool hasBegun;
    private bool isAtState;
    private bool isAtAttachment;
    private bool hasEnded;

    /// <param name="view">Must outlive this source.</param>
    /// <param name="nowMillis">The current time in Unix milliseconds.</param>
    public SnapshotSource(KeyspaceView view, ClusterId cluster, long nowMillis)
    {
        ArgumentNullException.ThrowIfNull(view);
        view.RequireWholeCopy();
        cursor = view.OpenScan(out var estimatedBytes);
        (view.State with { ClearedAt = 0 }).Write(state);
        attachments = view.Following?.Staged is null ? null : view.PublishedAttachments().GetEnumerator();
        Header = new SnapshotHeader(cluster, view.Applied, view.Revision, nowMillis, estimatedBytes);
    }

    public SnapshotHeader Header { get; }

    public ReadOnlySpan<byte> Key => isAtState ? TableKeys.State : isAtAttachment ? attachments!.Current : cursor.Key;

    public ulong Version => isAtState || isAtAttachment ? Header.Position.Index.Value : cursor.Version;

    public ReadOnlyMemory<byte> Value =>
        isAtState ? state.WrittenMemory : isAtAttachment ? AttachmentRecord.AttachedBytes : cursor.Value;

    public bool Next()
    {
        if (hasEnded)
            return false;
        if (!hasBegun)
        {
            // A store that has applied nothing has no state record, but a snapshot always begins with one.
            hasBegun = isAtState = true;
            return true;
        }
        for (var found = isAtState ? cursor.Seek([], ulong.MaxValue) : isAtAttachment || cursor.Next(); found; found = cursor.Next())
        {
            isAtState = false;
            isAtAttachment = cursor.Key[0] > TableKeys.LeaseKeys && attachments?.MoveNext() == true;
            if (isAtAttachment)
                return true;
            if (cursor.Key[0] >= TableKeys.Revisions)
                break;
            // Older versions of clients' keys are passed without reading their values.
            if ((cursor.Key[0] == TableKeys.User || alive.Keep(cursor.Key, cursor.Version, cursor.Value.Span)) && !IsOmitted() && Exists())
                return true;
        }
        isAtState = false;
        hasEnded = true;
        return false;
    }

    public void Dispose()
    {
        attachments?.Dispose();
        cursor.Dispose();
    }

    // A cluster that is restored from a follower follows nothing, and has nothing that the follower had only staged.
    private bool IsOmitted() => cursor.Key[0] switch
    {
        TableKeys.Small => cursor.Key.SequenceEqual(TableKeys.State) || cursor.Key.SequenceEqual(TableKeys.Following),
        TableKeys.LeaseKeys => attachments is not null,
        TableKeys.User => cursor.Version > (ulong)Header.Revision.Value,
        _ => false,
    };

    private bool Exists()
    {
        var key = cursor.Key;
        if (key[0] != TableKeys.User)
            return true;
        if (key.SequenceEqual(lastUserKey.AsSpan(0, lastUserKeyBytes)))
            return false;
        if (lastUserKey.Length < key.Length)
            lastUserKey = new byte[key.Length * 2];
        key.CopyTo(lastUserKey);
        lastUserKeyBytes = key.Length;
        return !KeyVersion.IsTombstoneRecord(cursor.Value.Span);
    }
}
