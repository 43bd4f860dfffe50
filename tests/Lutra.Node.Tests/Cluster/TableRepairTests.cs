using Lutra.Node.Api.Handlers;
using Lutra.Simulation.Cluster;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>A node with damaged tables fetches its data from another member and loses nothing that it acknowledged.</summary>
public sealed class TableRepairTests
{
    private const int Keys = 120;

    [Theory]
    [InlineData("manifest", 20)]
    [InlineData(".table", 9)]
    [InlineData(".table", 300)]
    public void D14_damage_found_at_the_start_heals(string file, int offset)
    {
        var cluster = Filled(seed: 1);
        var node = cluster.Nodes.First(each => each != cluster.Leader);
        node.Kill();
        Damage(node, file, offset);
        node.Start();
        AssertHeals(cluster, node);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void D14_damage_in_a_running_node_is_found_and_heals_while_it_serves_the_rest(bool ofLeader)
    {
        var cluster = Filled(seed: 2);
        var node = ofLeader ? cluster.Leader! : cluster.Nodes.First(each => each != cluster.Leader);
        var path = Damage(node, ".table", 300);
        Assert.True(cluster.Scheduler.RunUntil(() => node.Loop!.Repair is not null, Long), "Nobody has found it.");
        Assert.Contains(Path.GetFileName(path), node.Loop!.Repair!.Damage, StringComparison.Ordinal);
        Assert.Equal($"value {Keys - 1}", cluster.Get(node, $"key {Keys - 1}"));
        AssertHeals(cluster, node);
    }

    [Fact]
    public void A_damaged_blob_is_found_and_heals()
    {
        var cluster = Filled(seed: 2);
        var large = Incompressible.Text(20_000);
        cluster.MustPut(cluster.Leader!, "large", large);
        var node = cluster.Nodes.First(each => each != cluster.Leader);
        string? BlobTable() => node.Disk.Paths.FirstOrDefault(path => node.Disk.ReadAll(path).AsSpan().StartsWith("LutraBlb"u8));
        Assert.True(cluster.Converge(Long));
        Assert.True(cluster.Scheduler.RunUntil(() => node.Loop!.Replica!.Tables.Sizes.MemtableBytes < large.Length / 2, Long));
        node.Disk.Corrupt(BlobTable()!, 10_000, 1);
        AssertHeals(cluster, node);
        Assert.Equal(large, cluster.Get(node, "large"));
        Assert.NotNull(BlobTable());
    }

    [Fact]
    [CheckTier]
    public void D14_a_node_that_dies_while_it_heals_begins_again()
    {
        for (var crashIn = 1; crashIn < 200; crashIn += 7)
        {
            var cluster = Filled(seed: 3);
            var node = cluster.Nodes.First(each => each != cluster.Leader);
            node.Kill();
            Damage(node, "manifest", 20);
            node.Disk.Faults.CrashIn = crashIn;
            node.Start();
            cluster.Scheduler.RunUntil(() => !node.IsUp, TimeSpan.FromSeconds(5));
            node.Disk.Faults.CrashIn = 0;
            node.PowerCut();
            node.Start();
            AssertHeals(cluster, node);
        }
    }

    [Fact]
    public void D04_a_node_whose_log_is_damaged_as_well_refuses_to_start()
    {
        var cluster = Filled(seed: 4);
        var node = cluster.Nodes.First(each => each != cluster.Leader);
        node.Kill();
        Damage(node, "manifest", 20);
        var log = node.Disk.Paths.Last(path => path.EndsWith(".log", StringComparison.Ordinal) && UsedBytes(node, path) > 0);
        node.Disk.Corrupt(log, UsedBytes(node, log) - 300, 1);
        node.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.IsAssignableFrom<DamagedFileException>(node.Failure);
        Assert.Contains("log/", node.Failure!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void D14_damage_in_the_closed_part_of_the_log_is_found_and_the_node_can_start_again()
    {
        var cluster = Filled(seed: 6);
        var node = cluster.Nodes.First(each => each != cluster.Leader);
        string[] Segments() => [.. node.Disk.Paths.Where(path => path.EndsWith(".log", StringComparison.Ordinal) && UsedBytes(node, path) > 0).Order(StringComparer.Ordinal)];

        // Stops just after a segment was closed, while the log still needs its last entries.
        var (storage, log) = (node.Loop!.Replica!.Storage, "");
        for (var puts = 0; puts == 0 || Segments()[^1] == log || storage.Log.Start.Index.Value + 2 > storage.Log.Last.Index.Value; puts++)
        {
            Assert.True(puts < 1000, "No closed segment is needed.");
            log = Segments()[^1];
            cluster.MustPut(cluster.Leader!, "filler", Incompressible.Text(400));
            Assert.True(cluster.Converge(Long));
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(200));
        }

        node.Disk.Corrupt(log, UsedBytes(node, log) - 300, 1);
        Assert.True(cluster.Scheduler.RunUntil(() => node.LogLines.Any(line => line.Text.Contains("Do not restart this node", StringComparison.Ordinal)), Long));
        for (var filler = 0; filler < 60; filler++)
            cluster.MustPut(cluster.Leader!, "filler", Incompressible.Text(1000));
        Assert.True(cluster.Converge(Long));
        node.Kill();
        node.Start();
        Assert.True(cluster.Converge(Long));
        Assert.True(node.IsUp, $"{node.Failure}");
    }

    [Fact]
    public void D14_a_node_without_a_member_that_could_give_its_data_waits_and_says_so()
    {
        var cluster = Filled(seed: 5);
        var node = cluster.Nodes.First(each => each != cluster.Leader);
        foreach (var each in cluster.Nodes)
            each.Kill();
        Damage(node, "manifest", 20);
        node.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(20));
        Assert.Contains("Waiting for a member", StatusReport.Status(node.Loop!, node.Options).Health, StringComparison.Ordinal);
        foreach (var each in cluster.Nodes.Where(each => each != node))
            each.Start();
        AssertHeals(cluster, node);
    }

    [Fact]
    [CheckTier]
    public void D14_a_node_that_read_its_whole_tables_wrongly_once_needs_no_other_member()
    {
        var readsAgain = false;
        for (var read = 1; read < 40; read++)
        {
            var cluster = Filled(seed: 7);
            var node = cluster.Nodes.First(each => each != cluster.Leader);
            foreach (var each in cluster.Nodes)
                each.Kill();
            node.Disk.Faults.MisreadIn = read;
            node.Start();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));

            // A wrong read of the log stops the node, which is started again by whoever runs it.
            if (node.IsUp)
                Assert.NotNull(node.Loop!.Replica);
            readsAgain |= node.LogLines.Any(line => line.Text.Contains("Reopening this node's tables", StringComparison.Ordinal));
        }

        Assert.True(readsAgain);
    }

    // A node without a manifest needs a leader, which a cluster with one other member cannot elect.
    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    public void One_wrong_or_failed_read_does_not_make_the_manifest_count_as_lost(int misreadIn, int failReadIn)
    {
        var cluster = Filled(seed: 7);
        var node = cluster.Nodes[0];
        node.Kill();
        var files = node.Disk.Mount(cluster.Scheduler.StartProcess("repair"));
        var durable = Assert.NotNull(TableStore.DurableIn(files));

        (node.Disk.Faults.MisreadIn, node.Disk.Faults.FailReadIn) = (misreadIn, failReadIn);
        Assert.Equal(durable, TableStore.DurableIn(files));
        Damage(node, "manifest", 20);
        Assert.Null(TableStore.DurableIn(files));
    }

    [Fact]
    [CheckTier]
    public void D14_a_running_node_that_read_its_whole_tables_wrongly_once_needs_no_other_member()
    {
        var readsAgain = false;
        for (var read = 1; read < 20; read++)
        {
            var cluster = Filled(seed: 8, blockCacheBytes: 0);
            var node = cluster.Nodes.First(each => each != cluster.Leader);

            // Afterwards it looks for the last versions of keys in its tables.
            node.Kill();
            node.Start();
            Assert.True(cluster.Converge(Long));
            node.Disk.Faults.MisreadIn = read;
            for (var key = 0; key < 20; key++)
                cluster.MustPut(cluster.Leader!, $"key {key}", "new");
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
            Assert.DoesNotContain(node.LogLines, line => line.Text.Contains("tables are unusable", StringComparison.Ordinal));
            readsAgain |= node.LogLines.Any(line => line.Text.Contains("Reopening this node's tables", StringComparison.Ordinal));
        }

        Assert.True(readsAgain);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void D14_a_node_that_reads_a_table_wrongly_that_it_has_just_written_goes_on(int read)
    {
        var cluster = Filled(seed: 9);
        var node = cluster.Nodes.First(each => each != cluster.Leader);

        // The fault may strike another read.
        for (var attempt = 0; attempt < 5 && !HasReopened(); attempt++)
        {
            node.Disk.Faults.MisreadIn = read;
            for (var filler = 0; filler < 60; filler++)
                cluster.MustPut(cluster.Leader!, "filler", Incompressible.Text(1000));
            Assert.True(cluster.Converge(Long));
            Assert.True(node.IsUp, $"{node.Failure}");
        }

        Assert.True(HasReopened());

        bool HasReopened() => node.LogLines.Any(line => line.Text.Contains("Reopening this node's tables", StringComparison.Ordinal));
    }

    private static SimulatedCluster Filled(ulong seed, int blockCacheBytes = 1024 * 1024)
    {
        var cluster = Started(seed, 3, options => options with
        {
            SegmentSizeBytes = 16 * 1024,
            MemtableBytes = 8 * 1024,
            Tuning = options.Tuning with { ScrubPauseMillisMin = 1000, Tables = options.Tuning.Tables with { BlockCacheBytes = blockCacheBytes } },
        });
        for (var key = 0; key < Keys; key++)
            cluster.MustPut(cluster.Leader!, $"key {key}", $"value {key}");
        for (var filler = 0; filler < 60; filler++)
            cluster.MustPut(cluster.Leader!, "filler", Incompressible.Text(1000));
        Assert.True(cluster.Converge(Long));
        return cluster;
    }

    private static int UsedBytes(SimulatedNode node, string path) => node.Disk.ReadAll(path).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

    private static string Damage(SimulatedNode node, string file, int offset)
    {
        var path = node.Disk.Paths.First(path => path.StartsWith("tables/", StringComparison.Ordinal) && path.EndsWith(file, StringComparison.Ordinal));
        node.Disk.Corrupt(path, offset, 1);
        return path;
    }

    private static void AssertHeals(SimulatedCluster cluster, SimulatedNode node)
    {
        Assert.True(
            cluster.Scheduler.RunUntil(() => node.Loop is { Repair: null, Replica: not null } && node.LogLines.Any(line => line.Text.Contains("a new copy from another member", StringComparison.Ordinal)), Long),
            $"It does not heal: {node.Failure}");
        Assert.True(cluster.ElectLeader(Long));
        cluster.MustPut(cluster.Leader!, "after", "healing");
        Assert.True(cluster.Converge(Long));
        Assert.Equal("healing", cluster.Get(node, "after"));
        for (var key = 0; key < Keys; key++)
            Assert.Equal($"value {key}", cluster.Get(node, $"key {key}"));
        var hashes = cluster.Nodes.Where(each => each.IsUp).Select(each =>
        {
            using var view = each.Loop!.Replica!.Keyspace.Pin();
            return view.HashOfState();
        });
        Assert.Single(hashes.Distinct());
        Assert.DoesNotContain(node.Disk.Paths, path => path.StartsWith("repair/", StringComparison.Ordinal));
    }
}
