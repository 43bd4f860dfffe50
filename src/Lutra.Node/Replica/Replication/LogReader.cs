using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Replication;

/// <summary>Reads entries that are no longer in memory, for followers that are behind, without blocking the loop.</summary>
internal sealed class LogReader(ReplicatedLog log, IScheduler scheduler, Action<NodeId, LogIndex, IReadOnlyList<Entry>> read) : IStage
{
    private readonly Lock gate = new();
    private readonly Queue<EntriesWanted> queue = new();

    public string Name => "log reader";

    public StageKind Kind => StageKind.Dedicated;

    public void Submit(EntriesWanted wanted)
    {
        lock (gate)
            queue.Enqueue(wanted);
        scheduler.Ready(this);
    }

    public bool Step()
    {
        EntriesWanted wanted;
        lock (gate)
        {
            if (!queue.TryDequeue(out wanted))
                return false;
        }

        read(wanted.Follower, wanted.First, Read(wanted));
        return true;
    }

    private IReadOnlyList<Entry> Read(EntriesWanted wanted)
    {
        try
        {
            return log.Read(wanted.First, wanted.Last, wanted.BytesMax);
        }
        catch (DamagedFileException)
        {
            // The damaged segment is going to be dropped. The follower then gets a snapshot.
            return [];
        }
    }
}
