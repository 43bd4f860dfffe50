using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Whether the disk has space for more data. Writes that enlarge the store end while there is still room to flush and merge tables, so that
/// deletions can bring space back. The rest of the log is reserved for what a full node still has to write: deletions, compactions, terms,
/// configurations and the empty entry of a new leader. Loop only.
/// </summary>
/// <param name="logBytes">The room that the log may yet take.</param>
internal sealed class DiskSpace(ReplicatedLog log, TableStore tables, IFiles files, long logBytes)
{
    private const long ReserveBytes = 1024 * 1024;

    // Followers use more of the reserve than leaders: entries in flight when a leader stops taking writes must fit into their logs, or
    // nothing after them could be committed.
    private const long FollowerReserveBytes = 64 * 1024;

    // What the log and memtables may take is too much to ask of a small disk.
    private const int FreeShareMax = 8;

    // No command within the default limits is larger. For others the log may have to extend a segment.
    private const long PreparedBytesMax = 2 * 1024 * 1024;

    // What may be written before too little is free: as of the last tick, less what was accepted since.
    private long roomBytes = long.MaxValue;
    private long freeBytes = long.MaxValue;

    // What writes must leave free for the log and the memtables.
    private long marginBytes;

    // What undos and reverts have taken of the margin since the disk last had room.
    private long revertedBytes;

    /// <summary>
    /// The largest size that the disk has reported since the start. In a pool, as of ZFS, it seems to shrink while others fill that.
    /// </summary>
    public long TotalBytes { get; private set; } = files.Room.TotalBytes;

    /// <summary>As of the last tick; null if it is unknown.</summary>
    public long? FreeBytes => freeBytes == DiskRoom.Unknown.FreeBytes ? null : freeBytes;

    /// <summary>A table could not be written because the disk is full.</summary>
    public bool TablesOutOfSpace { get; set; }

    /// <summary>The largest permitted request may not fit, so a node with more space should lead. Smaller requests may still fit.</summary>
    public bool IsShort => !HasRoomFor(LutraLimits.RequestSizeBytesMax);

    /// <summary>Whether a leader may accept a write of this size that enlarges the store.</summary>
    public bool HasRoomFor(long bytes) => bytes <= roomBytes && !TablesOutOfSpace && HasLogRoomFor(bytes);

    /// <summary>
    /// Takes room for a write of an undo or a revert on a full disk. Together they get half of the margin, however far other writes have
    /// overshot it.
    /// </summary>
    public bool TryTakeForRevert(long bytes)
    {
        var fits = revertedBytes + bytes <= Math.Min(marginBytes, freeBytes) / 2 && !TablesOutOfSpace && HasLogRoomFor(bytes);
        revertedBytes += fits ? bytes : 0;
        return fits;
    }

    /// <summary>Whether a leader may accept any other write of this size.</summary>
    public bool HasLogRoomFor(long bytes) => FitsLog(bytes, ReserveBytes);

    /// <summary>Whether a follower's log has space for entries of this size; its tables do not matter.</summary>
    public bool CanFollowWith(long bytes) => FitsLog(bytes, FollowerReserveBytes);

    /// <summary>The message for a refused write of this size. Without room in the log, a delete is refused too.</summary>
    public string RefusalOf(long bytes) =>
        $"The disk of {files.Location} is full. Nothing was changed. Free disk space to resume writes; "
        + $"{(HasLogRoomFor(bytes) ? "reads, deletes and compactions" : "reads")} still work. {DiskFullException.OtherCauses}";

    /// <summary>Checks the file system again. Called at every tick.</summary>
    public void Check()
    {
        log.RetryRoom();
        (freeBytes, var totalBytes) = files.Room;
        TotalBytes = TotalBytes == DiskRoom.Unknown.TotalBytes ? totalBytes : Math.Max(TotalBytes, totalBytes);
        marginBytes = Math.Min(tables.FlushBytesMax + logBytes, totalBytes / FreeShareMax);
        roomBytes = freeBytes - tables.MergeRoomBytes - marginBytes;
        revertedBytes = IsShort ? revertedBytes : 0;
    }

    /// <summary>A write of this size was accepted. It needs space in a table, and again while that table is merged.</summary>
    public void Take(long bytes) => roomBytes -= 2 * bytes;

    private bool FitsLog(long bytes, long reserveBytes) => bytes > PreparedBytesMax
        ? !log.IsFull && freeBytes - bytes >= reserveBytes
        : !log.IsFull || log.RoomBytes - bytes >= reserveBytes;
}
