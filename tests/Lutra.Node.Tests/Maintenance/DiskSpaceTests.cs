using Lutra.Keyspace.Commands;
using Lutra.Node.Tests.Cluster;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Maintenance;

public sealed class DiskSpaceTests
{
    private readonly SimulatedCluster cluster = Started(seed: 1, nodes: 1);

    [Fact]
    public void A_disk_that_seems_to_shrink_keeps_its_limit()
    {
        foreach (var (diskBytes, limitBytes) in ((long, long)[])[(1000 << 20, 100 << 20), (70 << 20, 100 << 20), (2000 << 20, 200 << 20)])
        {
            Resize(diskBytes);
            Assert.Equal(limitBytes, cluster.Leader!.Loop!.Replica!.Maintenance.History.Limits.Bytes);
        }
    }

    [Fact]
    public void A_revert_has_a_bounded_allowance_on_a_disk_that_lacks_the_room_for_a_merge()
    {
        for (var key = 0; key < 20; key++)
            cluster.MustPut(cluster.Leader!, $"{key}", Incompressible.Text(40_000));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Resize(cluster.Leader!.Disk.UsedBytes + 200_000);

        var space = cluster.Leader.Loop!.Replica!.Maintenance.Space;
        var write = new WriteCommand(new PutOperation("key"u8.ToArray(), new byte[1000]));
        Assert.NotNull(space.RefusalOf(CommandCodec.Encode(default, write)));
        var revert = CommandCodec.Encode(default, write with { IsRevert = true });
        Assert.InRange(Enumerable.Range(0, 200).Count(_ => space.RefusalOf(revert) is null), 10, 100);
    }

    private void Resize(long diskBytes)
    {
        var space = cluster.Leader!.Loop!.Replica!.Maintenance.Space;
        var freeBefore = space.DiskFreeBytes;
        cluster.Leader.Disk.Faults.QuotaBytes = diskBytes;
        Assert.True(cluster.Scheduler.RunUntil(() => space.DiskFreeBytes != freeBefore, Long));
    }
}
