using Lutra.Keyspace.Commands;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Replica.Replication;
using Lutra.Node.Tests.Backup;
using Lutra.Simulation.Cluster;
using Lutra.Storage.Files;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>A node that applies committed entries before they are on its disk.</summary>
public sealed class SlowDiskTests
{
    private const int WindowBytes = 8192;

    private static readonly TimeSpan slowSync = TimeSpan.FromMilliseconds(400);

    [Fact]
    public void A_follower_whose_disk_cannot_keep_up_refuses_at_once_and_serves_again_later()
    {
        var cluster = Started(1, 3, SmallWindows);
        var slow = cluster.Nodes.First(node => node != cluster.Leader);
        Assert.True(cluster.Converge(Long));
        slow.Disk.Faults.StallSyncs = true;
        cluster.MustPut(slow, "key", "1");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal("1", cluster.Get(slow, "key"));

        Assert.All(Load(cluster, cluster.Leader!, writes: 150), response => Assert.True(response.IsDone));
        var before = cluster.Scheduler.Now;
        var refusal = new Response(null, LutraError.Unavailable, DiskBacklog.Refusal);
        Assert.Equal((refusal, refusal), (cluster.Put(slow, "key", "2"), cluster.Read(slow, "key")));
        Assert.InRange((cluster.Scheduler.Now - before).TotalMilliseconds, 0, 5);
        Assert.InRange(slow.Loop!.Replica!.Log.Sizes.WaitingBytes, 0, 2 * WindowBytes);

        slow.Disk.Faults.StallSyncs = false;
        Assert.True(cluster.Converge(Long));
        Assert.Equal("1", cluster.Get(slow, "key"));
    }

    [Fact]
    public void A_burst_beyond_the_window_waits_for_the_disk_and_is_not_refused()
    {
        var cluster = Started(2, 3, SmallWindows);
        var slow = cluster.Leader!;
        slow.Disk.LatencyMax = slowSync;
        var responses = Load(cluster, slow, writes: 100);
        Assert.True(cluster.Converge(Long));
        Assert.Equal(100, responses.Count(response => response.IsDone));
    }

    [Fact]
    public void A_leader_whose_disk_cannot_keep_up_hands_over()
    {
        var cluster = Started(5, 3, SmallWindows);
        var slow = cluster.Leader!;
        slow.Disk.LatencyMax = 2 * slowSync;
        Load(cluster, cluster.Nodes.First(node => node != slow), writes: 1500);
        Assert.Contains(slow.LogLines, line => line.Text.EndsWith("the disk of this node cannot keep up.", StringComparison.Ordinal));
        Assert.NotSame(slow, cluster.Leader);
    }

    [Fact]
    public void A_leader_limits_what_waits_for_its_log()
    {
        var cluster = Started(3, 3, options => options with { ApplyBacklogBytesMax = 10_000, RequestBytesMax = 10_000 });
        var slow = cluster.Leader!;
        slow.Disk.Faults.StallSyncs = true;
        var responses = Load(cluster, cluster.Nodes.First(node => node != slow), writes: 50);
        Assert.Equal(LutraError.Overloaded, responses[^1].Error);
        Assert.InRange(slow.Loop!.Replica!.Log.Sizes.WaitingBytes, 20_000, 22_000);
    }

    [Fact]
    public void The_backup_does_not_wait_for_the_disk_of_its_writer()
    {
        var backup = new BackedUpCluster(nodes: 3, options => options with { ElectionTimeoutMillis = 5000 });
        var slow = backup.Leader;
        slow.Disk.Faults.StallSyncs = true;
        backup.Put("a", "1");
        backup.Run(seconds: 2);
        Assert.Same(slow, backup.Leader);
        Assert.Equal("1", backup.Restored("a"));
    }

    [Fact]
    public void Entries_that_are_replaced_only_in_memory_are_not_taken_for_committed()
    {
        var cluster = Started(4, 3);
        var slow = cluster.Leader!;
        var replica = slow.Loop!.Replica!;
        cluster.MustPut(slow, "key", "1");
        cluster.Network.Isolate(slow.Host);
        Load(cluster, slow, writes: 1);
        var lost = replica.Raft.Last;
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Leader?.Loop!.Replica!.Raft.Commit >= lost.Index, Long));
        var term = cluster.Leader!.Loop!.Replica!.Raft.Term;
        var before = slow.Disk.Save();

        slow.Disk.LatencyMax = slowSync;
        cluster.Network.HealAll();
        Assert.True(cluster.Scheduler.RunUntil(() => replica.Keyspace.Applied.Index >= lost.Index, Long));
        Assert.True(replica.Raft.Durable < lost.Index);
        Assert.Equal([lost.Term, term], replica.Replication.Backlog.Read(lost.Index.Previous, lost.Index, 4096).Select(each => each.Term));

        slow.Disk.Restore(before);
        var files = slow.Disk.Mount(cluster.Scheduler.StartProcess("repair"));
        var options = slow.Options.Tuning.LogOf(slow.Options, DiskRoom.Unknown);
        var needs = FolderNeeds.Of(files, new(replica.Cluster, replica.Raft.Id), options, isRestored: false, isAlone: false);
        Assert.Equal(lost with { Term = term }, needs.Replacing(new(lost.Index, []) { Term = term }).Committed);
    }

    private static LutraNodeOptions SmallWindows(LutraNodeOptions options) =>
        options with { Tuning = new() { Raft = new() { WindowBytes = WindowBytes, InflightBytesMax = WindowBytes } } };

    /// <summary>Writes 100 KB a second.</summary>
    private static List<Response> Load(SimulatedCluster cluster, SimulatedNode node, int writes)
    {
        List<Response> responses = [];
        for (var number = 0; number < writes; number++)
        {
            node.Requests.Write(new WriteCommand(new PutOperation(Bytes("load"), Incompressible.Bytes(1000))), null, responses.Add);
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(10));
        }

        return responses;
    }
}
