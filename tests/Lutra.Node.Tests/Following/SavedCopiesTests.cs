using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Node.Api.Handlers;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Following;

/// <summary>A copy counts as saved only if it is whole and durable.</summary>
public sealed class SavedCopiesTests
{
    private readonly SimulatedCluster cluster = Started(seed: 1, nodes: 1);
    private readonly SimulatedDisk disk;
    private readonly SavedCopies copies;

    public SavedCopiesTests()
    {
        disk = new SimulatedDisk(cluster.Scheduler, "saved");
        copies = new SavedCopies(() => disk.Mount(cluster.Scheduler.StartProcess("save")));
    }

    [Fact]
    public void A_file_survives_a_power_cut_and_a_repetition_adds_none()
    {
        for (var seed = 0; seed < SavedCopies.CountMax; seed++)
        {
            cluster.MustPut(cluster.Leader!, $"key {seed}", "1");
            var path = Save();
            disk.PowerCut(new Random(seed));
            var files = disk.Mount(cluster.Scheduler.StartProcess("check"));
            using var file = files.Open($"diverged/{Path.GetFileName(path)}", writable: false);
            Assert.Equal(seed + 1, EtcdSnapshotFile.Check(file, skipHashCheck: false, _ => { }).Versions);
            Assert.Equal((path, seed + 1), (Save(), copies.List().Length));
        }

        cluster.MustPut(cluster.Leader!, "more", "1");
        Assert.Contains("has 3 earlier copies", Assert.Throws<IOException>(Save).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_attempt_leaves_no_file()
    {
        disk.Faults.FailSyncIn = 1;
        Assert.ThrowsAny<IOException>(Save);
        disk.Faults.QuotaBytes = 1000;
        Assert.ThrowsAny<IOException>(Save);
        Assert.Empty(disk.Paths);
    }

    private string Save()
    {
        using var view = cluster.Leader!.Loop!.Replica!.Keyspace.Pin();
        return copies.Save(view, _ => { });
    }
}
