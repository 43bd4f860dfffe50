using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Tests.Invariants;

/// <summary>The check finds useless files of an idle node (I14).</summary>
public sealed class LeftoversTests
{
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(60);

    private readonly SimulatedCluster cluster;

    public LeftoversTests()
    {
        cluster = new SimulatedCluster(1, 1, options => options with { SegmentSizeBytes = 16 * 1024, MemtableBytes = 4 * 1024 });
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(TimeSpan.FromSeconds(30)));
    }

    private SimulatedNode Leader => cluster.Leader!;

    [Fact]
    public void I14_a_node_that_was_written_to_for_long_keeps_nothing()
    {
        for (var number = 0; number < 200; number++)
            Write(new WriteCommand(new PutOperation(Encoding.UTF8.GetBytes($"key {number % 20}"), Incompressible.Bytes(500))));
        Assert.True(cluster.Scheduler.RunUntil(() => LeftoverCheck.Of(Leader) is null, timeout), LeftoverCheck.Of(Leader));
        Assert.True(Leader.Loop!.Replica!.Log.Start.Index > Raft.LogIndex.Zero, "The log was never cut.");
    }

    [Fact]
    public void I14_a_table_that_no_manifest_names_is_seen()
    {
        Assert.Null(LeftoverCheck.Of(Leader));
        Leader.Disk.Plant("tables/0000000000009999.table", new byte[100]);
        Assert.Contains("9999", LeftoverCheck.Of(Leader), StringComparison.Ordinal);
    }

    private void Write(Command command)
    {
        Response? answer = null;
        Leader.Requests.Write(command, null, response => answer = response);
        Assert.True(cluster.Scheduler.RunUntil(() => answer is not null, timeout));
        Assert.Null(answer!.Error);
    }
}
