using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Replication;

/// <summary>
/// The committed entries that this node applies before its own log has them (docs/design/decisions/slow-disks.md). Keeps the other files
/// from getting ahead of the log, and detects a disk that cannot keep up. Loop only, unless noted.
/// </summary>
internal sealed class DiskBacklog(RaftNode raft, ReplicaStorage storage, int electionTicks)
{
    public const string Refusal = "The disk of this node cannot keep up with the cluster. Nothing was changed; try another node.";

    private readonly Lock gate = new();
    private readonly Queue<Entry> entries = new();

    // The cluster's commit index at the latest ticks, while the disk was more than a tick behind.
    private readonly Queue<LogIndex> commits = new();
    private LogIndex commitAtLastTick;
    private LogIndex overdue;
    private LogIndex released;

    /// <summary>The commit index in the latest append. It is beyond this node's log while the leader's window is full.</summary>
    public LogIndex LeaderCommit { get; set; }

    /// <summary>For an election timeout there was no room for a committed entry. A shorter wait only paces a burst of writes.</summary>
    public bool IsFull => released < overdue && raft.Durable < overdue;

    /// <summary>These entries are about to be applied.</summary>
    public void Add(List<Entry> committed)
    {
        released = committed[^1].Index;
        lock (gate)
        {
            foreach (var entry in committed)
                entries.Enqueue(entry);
        }
    }

    /// <summary>Drops what the log has by now, and lets the commit position and the tables follow.</summary>
    public void Trim()
    {
        LogPosition? logged = null;
        lock (gate)
        {
            while (entries.TryPeek(out var oldest) && oldest.Index <= raft.Durable)
                logged = entries.Dequeue().Position;
        }

        if (logged is not { } position)
            return;
        storage.Commits.Advance(position);
        storage.Tables.Logged = position.Index;
    }

    public void Tick()
    {
        if (raft.Durable >= commitAtLastTick)
            commits.Clear();
        commitAtLastTick = raft.Commit;
        commits.Enqueue(LeaderCommit > raft.Commit ? LeaderCommit : raft.Commit);
        overdue = commits.Count > electionTicks ? commits.Dequeue() : LogIndex.Zero;
    }

    /// <summary>Like <see cref="Storage.Log.ReplicatedLog.Read"/>, including applied entries that are not durable. Thread-safe.</summary>
    public List<Entry> Read(LogIndex first, LogIndex last, int bytesMax)
    {
        // Before the log, because entries move from here to there.
        Entry[] inMemory;
        lock (gate)
            inMemory = [.. entries];
        List<Entry> found = [.. storage.Log.Read(first, last, bytesMax)];
        var bytes = found.Sum(entry => (long)entry.SizeBytes);
        foreach (var entry in inMemory)
        {
            if (entry.Index.Value != first.Value + (ulong)found.Count || entry.Index > last || bytes >= bytesMax)
                continue;
            found.Add(entry);
            bytes += entry.SizeBytes;
        }

        return found;
    }
}
