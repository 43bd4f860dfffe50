using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Replication;

/// <summary>
/// Gets rid of damaged segments of the log. Their entries are applied from memory, so a flush makes them unnecessary. Loop only.
/// </summary>
internal sealed class LogRepair(NodeContext context, ReplicaStorage storage)
{
    // Followers and the backup have this long to read what was flushed.
    private const long StepMillis = 2000;

    private long nextMillis;

    // What was flushed at the last step; null while no damage is known.
    private LogPosition? droppable;

    public void Tick(long nowMillis, LogPosition flushed)
    {
        if (nowMillis < nextMillis)
            return;
        if (storage.Log.Damage is not { } damage)
        {
            if (droppable is not null)
                context.Log(NodeEventLevel.Information, "Dropped the corrupt part of the log. The tables contain its entries.");
            droppable = null;
            return;
        }

        if (droppable is { } upTo)
            storage.Log.CutAll(upTo);
        else
            context.Log(NodeEventLevel.Warning, $"{damage.Message}. Do not restart this node until it has dropped this part of the log.");
        (droppable, nextMillis) = (flushed, nowMillis + StepMillis);
        storage.Tables.RequestFlush();
    }
}
