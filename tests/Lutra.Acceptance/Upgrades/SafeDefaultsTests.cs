using Lutra.Acceptance.Etcd;
using Lutra.Acceptance.Etcd.Following;

namespace Lutra.Acceptance.Upgrades;

/// <summary>Clusters of the previous release meet the defaults that it did not have.</summary>
public sealed class SafeDefaultsTests
{
    private const string Secret = "0123456789abcdef0123456789abcdef";

    [Fact]
    public async Task An_open_cluster_stops_the_upgrade_at_its_first_node_until_it_has_users()
    {
        await using var cluster = new RealCluster(new ClusterOptions(3) { Host = "127.0.0.1" })
        {
            Program = await OldRelease.ProgramAsync(),
            More = ["--auto-tls", $"--peer-secret={Secret}"],
            Tls = new() { SkipVerification = true },
        };
        cluster.StartAll();
        await cluster.ReadyAsync();
        await cluster.Client.PutAsync("name", "otter");
        cluster.Program = LutraProcess.Program;
        await RestartAsync(cluster, 0, Exposed(0));
        await cluster.Process(0).ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.Contains("authentication is not enabled", cluster.Process(0).Output, StringComparison.Ordinal);
        await cluster.Client.PutAsync("name", "beaver");

        await using var root = cluster.Connect(cluster.Urls, TimeSpan.FromMinutes(2), new("root", "secret"));
        foreach (var change in (AuthChange[])[new AddUser("root", "secret"), new GrantRole("root", "root"), new EnableAuth()])
            await root.Users.ChangeAsync(change);
        foreach (var node in cluster.All)
        {
            await RestartAsync(cluster, node, Exposed(node));
            await using var upgraded = cluster.Connect([cluster.Url(node)], TimeSpan.FromMinutes(2), new("root", "secret"));
            await cluster.Process(node).UntilOutputAsync("is the leader");
            await upgraded.PutAsync("name", $"{node}");
        }

        string[] Exposed(int node) => [$"--listen=0.0.0.0:{cluster.Url(node).Port}"];
    }

    [Fact]
    public async Task An_old_store_keeps_its_history_when_a_replaced_member_leads_and_after_the_upgrade()
    {
        // The previous release gives a restored cluster no limits.
        var old = await OldRelease.ProgramAsync();
        await using var source = await RealCluster.StartAsync(1, program: old);
        await using var cluster = new RealCluster(new ClusterOptions(3)) { Program = old, More = ["--quota=4MiB"] };
        var snapshot = Path.Combine(source.Folder, "store.lutra");
        await LutraProcess.SucceedAsync([.. old, "snapshot", "save", snapshot, $"--endpoints={source.Endpoints}"]);
        foreach (var node in cluster.All)
            await LutraProcess.SucceedAsync([.. old, "snapshot", "restore", snapshot, $"--id={node + 1}", $"--dir={cluster.Folder}"]);
        cluster.StartAll();
        await cluster.ReadyAsync();
        var first = await cluster.Client.PutAsync("status", "first");
        cluster.Program = LutraProcess.Program;
        cluster.Kill(0);
        Directory.Delete(cluster.DataDirectory(0), recursive: true);
        await cluster.Client.ChangeMembersAsync(new ReplaceMember("1"));
        cluster.Start(0, "--join", "--leader-priority=1");
        await Poll.UntilAsync(async () => await cluster.LeaderAsync() == 0);
        await AssertKeepsHistoryAsync(cluster, first.Revision);

        await RestartAsync(cluster, 1, []);
        await RestartAsync(cluster, 2, []);
        await Poll.UntilAsync(async () => await RollingUpgradeTests.LevelAsync(cluster) == 8);
        await AssertKeepsHistoryAsync(cluster, first.Revision);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_history_of_an_etcd_is_kept_after_a_restore_and_has_limits_after_a_takeover(bool isRestored)
    {
        await using var etcd = await RealEtcd.StartAsync();
        var first = await etcd.Client.PutAsync("status", "first");
        await using var lutra = new LutraStore(1, "--quota=4MiB");
        if (isRestored)
        {
            await LutraProcess.SucceedAsync(
                [.. LutraProcess.Program, "snapshot", "restore", await etcd.SaveAsync(), "--revision-jump=0", $"--dir={lutra.Folder}"]);
        }
        else
        {
            lutra.Start(0, $"--follow={etcd.Endpoints}");
            await lutra.UntilPrintsAsync("^0 ", "follow", "takeover", "--yes");
        }

        await RestartAsync(lutra, 0, []);
        await (isRestored ? AssertKeepsHistoryAsync(lutra, first.Revision) : OverwriteAsync(lutra));
    }

    /// <summary>Overwrites a key at the first node with three times the quota of 4 MiB.</summary>
    private static async Task OverwriteAsync(RealCluster cluster)
    {
        await cluster.ReadyAsync(0);
        var (random, value) = (new Random(1), new byte[200_000]);
        for (var put = 0; put < 60; put++)
        {
            random.NextBytes(value);
            await cluster.ClientOf(0).PutAsync(new PutOperation("status"u8.ToArray(), value));
        }
    }

    private static async Task AssertKeepsHistoryAsync(RealCluster cluster, Revision first)
    {
        var full = await Assert.ThrowsAsync<LutraException>(() => OverwriteAsync(cluster));
        Assert.Equal(LutraError.NoSpace, full.Error);
        string[] read = ["get", "status", $"--at={first.Value}", $"--endpoints={cluster.Endpoints}", "--timeout=60"];
        Assert.Equal("first", await LutraProcess.LineAsync(read));
    }

    private static async Task RestartAsync(RealCluster cluster, int node, string[] options)
    {
        if (cluster.IsRunning(node))
        {
            cluster.Process(node).Terminate();
            await cluster.Process(node).ExitedAsync(TimeSpan.FromMinutes(2));
        }

        cluster.Start(node, options);
    }
}
