using Lutra.Node.Replica.Loop;
using Lutra.Raft;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>Checks one node after each event, across its restarts.</summary>
internal sealed class NodeObserver(InvariantChecker cluster, SimulatedNode node)
{
    private RaftNode? raft;
    private Term term;
    private LogIndex commit;
    private LogPosition last;
    private LogPosition applied;
    private LogPosition flushed;
    private Configuration configuration = Configuration.Empty;
    private bool leads;
    private LogIndex end;
    private long backlogBytes;

    public DurableLog Disk { get; set; } = null!;

    /// <summary>Called after each event of the node. It must cost almost nothing if nothing has changed.</summary>
    public void Check()
    {
        if (node.Loop is not { Replica: { } replica })
            return;
        if (!ReferenceEquals(replica.Raft, raft))
            Restarted(replica);
        if (backlogBytes > node.Options.ApplyBacklogBytesMax && replica.Raft.Last.Index > end && !leads && replica.Raft.Role != RoleName.Leader)
            TookMore(replica.Raft);
        (end, backlogBytes) = (replica.Raft.Last.Index, replica.State.BacklogBytes);
        if (replica.Raft.Term != term || replica.Raft.Role == RoleName.Leader != leads)
            TermOrRoleChanged(replica.Raft);
        if (leads && replica.Raft.Last != last)
            LeaderAppended(replica.Raft);
        if (replica.Raft.Commit != commit)
            CommitMoved(replica.Raft);
        if (replica.Keyspace.Applied != applied)
            AppliedMoved(replica);
        if (replica.Tables.Durable != flushed)
            TablesMoved(replica);
        if (!ReferenceEquals(configuration, replica.Raft.Configuration))
        {
            configuration = replica.Raft.Configuration;
            cluster.Follows(replica.Raft);
        }
    }

    private void Restarted(RunningReplica replica)
    {
        raft = replica.Raft;
        backlogBytes = 0;
        cluster.Register(raft.Id, node, Disk);
        if (raft.Term < Disk.HardState.Term && cluster.IsSound(node))
            cluster.Fail("I6 terms never decrease", $"node {node.Label} begins in term {raft.Term}, and {Disk.HardState.Term} is on its disk");
        (term, commit, leads) = (raft.Term, raft.Commit, false);
        (applied, flushed) = (default, replica.Tables.Durable);
        if (replica.Storage.Commits.Recovered is var saved && saved.Index > flushed.Index && saved != replica.Storage.KnownCommitted)
            AheadOfLog($"the commit position {saved}");
        configuration = raft.Configuration;
        cluster.Follows(raft);
    }

    private void TermOrRoleChanged(RaftNode now)
    {
        if (now.Term < term)
            cluster.Fail("I6 terms never decrease", $"node {node.Label} goes from term {term} back to {now.Term}");
        var nowLeads = now.Role == RoleName.Leader;
        if (nowLeads && (!leads || now.Term != term))
        {
            last = now.Last;
            cluster.Leads(node, now, configuration);
        }

        (term, leads) = (now.Term, nowLeads);
    }

    // I14: a follower with too much to apply accepts no more commands (pitfall F06).
    private void TookMore(RaftNode now)
    {
        for (var index = end.Next; index <= now.Last.Index; index = index.Next)
        {
            if (index >= now.Log.FirstInMemory && now.Log[index].Kind == EntryKind.Command)
                cluster.Fail("I14 the apply backlog is bounded", $"node {node.Label} took entry {index} while {backlogBytes} bytes waited to be applied; the limit is {node.Options.ApplyBacklogBytesMax}");
        }
    }

    private void LeaderAppended(RaftNode now)
    {
        if (now.Last.Index < last.Index || (now.Log.TermAt(last.Index) is { } held && held != last.Term))
            cluster.Fail("I2 a leader only appends", $"node {node.Label} leads in term {now.Term} and had a log up to {last}, now up to {now.Last}");
        last = now.Last;
    }

    private void CommitMoved(RaftNode now)
    {
        if (now.Commit < commit)
            cluster.Fail("I6 the commit index never decreases", $"node {node.Label} goes from {commit} back to {now.Commit}");
        for (var index = commit.Next; index <= now.Commit && cluster.Violation is null; index = index.Next)
            cluster.Committed(node, now, index, configuration);
        commit = now.Commit;
    }

    private void TablesMoved(RunningReplica replica)
    {
        flushed = replica.Tables.Durable;
        if (!replica.Replication.IsInstalling && !Disk.Holds(flushed.Index, flushed.Term))
            AheadOfLog($"tables at {flushed}");
    }

    private void AheadOfLog(string what)
    {
        if (cluster.IsSound(node))
            cluster.Fail("I24 no file is ahead of the log", $"node {node.Label} has stored {what}, which its log lacks");
    }

    private void AppliedMoved(RunningReplica replica)
    {
        var now = replica.Keyspace.Applied;
        if (now.Index < applied.Index)
            cluster.Fail("I6 what is applied stays applied", $"node {node.Label} goes from {applied} back to {now}");
        applied = now;
        cluster.Applied(node, now, replica.Keyspace.Revision.Value);
    }
}
