using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tables;

/// <summary>Callbacks of the tables, called by the stage that flushes and merges.</summary>
/// <param name="Flushed">The tables on disk contain the log up to this position.</param>
/// <param name="RoomAgain">The applier may continue.</param>
/// <param name="Failed">The manifest or its folder could not be synced: the node stops.</param>
/// <param name="OutOfSpace">True: the disk has no space for a table. False: it has space again.</param>
internal sealed record TableEvents(Action<LogPosition> Flushed, Action RoomAgain, Action<DiskException> Failed, Action<bool> OutOfSpace)
{
    /// <summary>
    /// A merge or the scrubber found damage in a table that is in use. From then on nothing is merged; flushes and reads of other blocks go
    /// on. Null: it is reported as <see cref="Failed"/>.
    /// </summary>
    public Action<DamagedFileException>? Damaged { get; init; }
}
