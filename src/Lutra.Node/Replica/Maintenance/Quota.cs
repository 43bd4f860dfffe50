using Lutra.Keyspace.Commands;
using Lutra.Node.Model;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// The operator's limit for tables and memtables. Beyond it a leader refuses writes that need space. Loop only.
/// </summary>
/// <param name="limitBytes">0: no limit.</param>
internal sealed class Quota(long limitBytes, TableStore tables)
{
    // As of the last tick, and what was accepted since.
    private long sizeBytes = limitBytes == 0 ? 0 : SizeOf(tables);
    private long takenBytes;
    private long refusedBytes;

    /// <summary>The last refused write would still not fit, or the store is over its limit.</summary>
    public bool IsReached => limitBytes > 0 && (refusedBytes > 0 || sizeBytes >= limitBytes);

    /// <summary>The reason to refuse a command, or null.</summary>
    public string? RefusalOf(ReadOnlyMemory<byte> command)
    {
        if (limitBytes == 0)
            return null;
        var fits = sizeBytes + takenBytes + command.Length <= limitBytes;

        // What a revert deletes or restores also stays in the history, and the deletion of a small key takes as much space as the key.
        var isRevert = CommandCodec.IsRevert(command.Span);
        var fitsAsRevert = isRevert && (sizeBytes + takenBytes + command.Length) / 3 <= limitBytes;
        if ((fits && refusedBytes == 0) || fitsAsRevert || !Growth.Needs(CommandCodec.Decode(command).Command))
        {
            takenBytes += command.Length;
            return null;
        }

        if (fits)
        {
            // There is space again, or the refused write would never have fitted.
            refusedBytes = 0;
            takenBytes += command.Length;
            return null;
        }

        CoveragePoints.WriteRefusedForQuota.Hit();
        refusedBytes = command.Length;
        var cure = isRevert ? "Raise the quota" : "Delete keys and compact, or raise the quota,";
        return $"The store uses {sizeBytes + takenBytes} bytes, and its quota is {limitBytes}. Nothing was changed. "
            + $"{cure} to resume writes.";
    }

    public void Tick()
    {
        if (limitBytes == 0)
            return;
        (sizeBytes, takenBytes) = (SizeOf(tables), 0);
        if (sizeBytes + refusedBytes <= limitBytes)
            refusedBytes = 0;
    }

    private static long SizeOf(TableStore tables) => tables.Sizes is var sizes ? sizes.TableBytes + sizes.MemtableBytes : 0;
}
