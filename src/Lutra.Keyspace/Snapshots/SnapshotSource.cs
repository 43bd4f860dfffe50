using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// The entries of a view for a snapshot, without history: a restored cluster begins at a new revision with everything before it compacted.
/// Reads everything once in bounded memory and blocks nobody.
/// </summary>
public sealed class SnapshotSource : ISnapshotEntries, IDisposable
{
    private readonly KeyspaceMergePass alive = new(includesOldest: true);
    private readonly TableCursor cursor;
    private readonly ByteWriter state = new();
    private byte[] lastUserKey = [];
    private int lastUserKeyBytes;
    private bool hasBegun;
    private bool isAtState;
    private bool hasEnded;

    /// <param name="view">Must outlive this source.</param>
    /// <param name="nowMillis">The current time in Unix milliseconds.</param>
    public SnapshotSource(KeyspaceView view, ClusterId cluster, long nowMillis)
    {
        ArgumentNullException.ThrowIfNull(view);
        view.RequireWholeCopy();
        cursor = view.OpenScan(out var estimatedBytes);
        view.State.Write(state);
        Header = new SnapshotHeader(cluster, view.Applied, view.Revision, nowMillis, estimatedBytes);
    }

    public SnapshotHeader Header { get; }

    public ReadOnlySpan<byte> Key => isAtState ? TableKeys.State : cursor.Key;

    public ulong Version => isAtState ? Header.Position.Index.Value : cursor.Version;

    public ReadOnlyMemory<byte> Value => isAtState ? state.WrittenMemory : cursor.Value;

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
        for (var found = isAtState ? cursor.Seek([], ulong.MaxValue) : cursor.Next(); found; found = cursor.Next())
        {
            isAtState = false;
            if (cursor.Key[0] >= TableKeys.Revisions)
                break;

            // A cluster that is restored from a follower follows nothing.
            var isOmitted = cursor.Key.SequenceEqual(TableKeys.State) || cursor.Key.SequenceEqual(TableKeys.Following);
            if (alive.Keep(cursor.Key, cursor.Version, cursor.Value.Span) && !isOmitted && Exists())
                return true;
        }
        isAtState = false;
        hasEnded = true;
        return false;
    }

    public void Dispose() => cursor.Dispose();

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
