using Lutra.Acceptance.Etcd.Following;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Alerts;

/// <summary>Routine work on real nodes, under the rules with their shipped waits.</summary>
[FullTier]
public sealed class RoutineTests
{
    [Fact]
    public async Task Rolling_restarts_a_snapshot_logins_and_a_slow_sync_raise_no_alert()
    {
        Tools.Require("prometheus");
        using var folder = new ProcessFolder();
        await using var cluster = await RealCluster.StartAsync(3, ClusterOptions.StableLeader, $"--backup-to={folder.Path}/backup");
        using var prometheus = Prometheus.Unshortened(("", cluster.Addresses));
        await prometheus.QuietAsync("LutraClusterDown");

        // Restarting the leader each time is the worst order.
        for (var restart = 0; restart < 4; restart++)
        {
            var leader = await cluster.LeaderAsync();
            cluster.Process(leader).Terminate();
            await cluster.Process(leader).ExitedAsync(TimeSpan.FromMinutes(1));
            await cluster.Client.PutAsync("name", $"otter {restart}");
            cluster.Start(leader);
            await cluster.ReadyAsync(leader);
        }

        await using (await FaultyCalls.AttachAsync(cluster.Process(0).Id, "fdatasync", "delay_enter=300ms:when=1"))
            await cluster.ClientOf(0).PutAsync("name", "slow");
        string[][] commands =
        [
            ["snapshot", "save", $"{folder.Path}/snapshot"], ["user", "add", "root:secret"], ["user", "grant-role", "root", "root"],
            ["auth", "enable"], ["get", "name", "--user=root:secret"],
        ];
        foreach (var command in commands)
            await LutraProcess.SucceedAsync([.. LutraProcess.Program, .. command, $"--endpoints={cluster.Endpoints}", "--timeout=60"]);

        // The rules must have seen several scrapes of the final state.
        await prometheus.UntilAsync($"min(timestamp(lutra_info)) > {DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 10}");
        Assert.Empty(await prometheus.QueryAsync("max_over_time(ALERTS{alertstate='firing'}[1h])"));
    }

    [Fact]
    public async Task A_standby_that_is_rebuilt_over_its_backup_and_takes_over_pages_nobody()
    {
        Tools.Require("prometheus");
        using var folder = new ProcessFolder();
        await using var source = new LutraStore(1);
        await source.FollowAsync();
        await source.Client.PutAsync("name", "otter");
        await using var standby = new LutraStore(1, $"--follow={source.Endpoints}", $"--backup-to={folder.Path}/backup");
        await standby.FollowAsync();
        using var prometheus = Prometheus.Unshortened(("source", source.Addresses), ("standby", standby.Addresses));
        await prometheus.UntilAsync($"time() - lutra_backup_age_seconds > {DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 5}");

        standby.KillAll();
        Directory.Delete(standby.DataDirectory(0), recursive: true);
        await standby.FollowAsync();
        await standby.UntilPrintsAsync("^0 .*accepts writes", "follow", "takeover", "--yes");

        // The freeze must last longer than the rules wait.
        await prometheus.UntilAsync("lutra_findings{code='replaced_by_standby'} offset 45s");
        Assert.Equal(2, Directory.GetDirectories($"{folder.Path}/backup").Length);
        Assert.Empty(await prometheus.QueryAsync("max_over_time(ALERTS{alertstate='firing',severity='critical'}[1h])"));
    }
}
