using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Replica.Replication;

/// <summary>
/// Detects a disk that accepts writes but does not complete them, and stops the node once the others have gone on without it for 20 s
/// (docs/design/decisions/slow-disks.md). Counts ticks, so that a paused process does not blame its disk. A full disk does answer. Loop
/// only.
/// </summary>
/// <param name="isFull">Whether the log waits for disk space.</param>
internal sealed class StuckDiskDetector(RaftNode raft, LutraNodeOptions options, NodeContext node, Func<bool> isFull)
{
    private const int StalledAfterMillis = 5000;

    // A commit shows for this long that the others are working. Their disks may pause a moment after this one.
    private const int WorkingElectionTimeouts = 5;

    private HardState? hardStateUnderWay;
    private LogIndex announcedCommit;
    private ulong knownIndex;
    private long othersWorkUntilMillis;

    /// <summary>For how long the log has been waiting for the disk.</summary>
    public long WaitMillis { get; private set; }

    /// <summary>The part of <see cref="WaitMillis"/> in which the other members went on without this node.</summary>
    public long LeftBehindMillis { get; private set; }

    /// <summary>The wait is so long that the node is not ready.</summary>
    public bool IsStalled => WaitMillis >= StalledAfterMillis;

    /// <summary>A leader has committed up to here, which may be beyond this node's log.</summary>
    public void CommitAnnounced(LogIndex commit) => announcedCommit = commit;

    /// <summary>A write started; it may contain a hard state.</summary>
    public void Asked(HardState? hardState) => hardStateUnderWay = hardState ?? hardStateUnderWay;

    public void HardStatePersisted(HardState hardState)
    {
        if (hardStateUnderWay == hardState)
            hardStateUnderWay = null;
        Answered();
    }

    /// <summary>A write completed.</summary>
    public void Answered()
    {
        if (IsStalled)
            node.Log(NodeEventLevel.Information, $"The disk of the log has responded after {WaitMillis / 1000} s.");
        (WaitMillis, LeftBehindMillis, othersWorkUntilMillis) = (0, 0, 0);
    }

    /// <param name="otherDisksRespond">A majority without this node reports no long wait for its disks.</param>
    public void Tick(bool otherDisksRespond)
    {
        var waits = hardStateUnderWay is not null || raft.Durable < raft.Last.Index;
        if (!waits || isFull())
        {
            Answered();
            return;
        }

        var wasStalled = IsStalled;
        WaitMillis += options.HeartbeatIntervalMillis;
        if (IsStalled && !wasStalled)
            node.Log(NodeEventLevel.Warning, $"A write to the log has waited for {WaitMillis / 1000} s. This node is not ready meanwhile.");
        ObserveOthers(otherDisksRespond);
        if (LeftBehindMillis < options.Tuning.StuckDiskStopsAfterMillis)
            return;
        CoveragePoints.StuckDiskStopsNode.Hit();
        node.Failed(new DiskStuckException(node.Files.Location, "write to the log", (int)(WaitMillis / 1000)));
    }

    // Entries from the first election timeout of the wait prove nothing: disks that are just as slow may store them a little earlier.
    private void ObserveOthers(bool otherDisksRespond)
    {
        var commit = Math.Max(raft.Commit.Value, announcedCommit.Value);
        if (WaitMillis <= options.ElectionTimeoutMillis)
            knownIndex = Math.Max(commit, raft.Last.Index.Value);
        else if (commit > knownIndex)
            (knownIndex, othersWorkUntilMillis) = (commit, WaitMillis + ((long)WorkingElectionTimeouts * options.ElectionTimeoutMillis));

        // In a quiet cluster no further commit may come for days, while this node's clients miss the last one.
        var areOthersDone = IsStalled && otherDisksRespond && commit >= raft.Last.Index.Value && commit > raft.Durable.Value;
        if (WaitMillis < othersWorkUntilMillis || areOthersDone)
            LeftBehindMillis += options.HeartbeatIntervalMillis;
    }
}
