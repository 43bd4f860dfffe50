using System.Text.Json;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Etcd.Starting;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>A standby does no harm to a real etcd.</summary>
public sealed class SourceCostTests
{
    [Fact]
    public async Task Only_the_calls_in_the_manual_are_made_and_a_role_costs_no_snapshot()
    {
        await using var etcd = await RealEtcd.StartAsync(options: SourceProxy.OnlyWay);
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await etcd.EnableAuthAsync();
        await etcd.Client.GrantLeaseAsync(7200);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}", $"--follow-user=root:{Store.RootPassword}");
        lutra.HasAuth = true;
        await lutra.FollowAsync();
        await lutra.UntilAsync("/follow", "last_equal");
        var permission = new Permission(PermissionKind.Read, KeyRange.Prefix("app/"u8.ToArray()));
        AuthChange[] changes = [new AddRole("app"), new GrantPermission("app", permission), new GrantRole("root", "app")];
        foreach (var change in changes)
            await etcd.Client.Users.ChangeAsync(change);
        await lutra.RequestAsync(HttpMethod.Post, "/follow/takeover");
        await lutra.UntilAsync("/follow", "\"final\":true");

        Assert.Equal(permission, Assert.Single((await lutra.Client.Users.RoleAsync("app")).Permissions));
        Assert.Equal(await etcd.IsBeforeAsync(minor: 5) ? 2 : 1, proxy.Calls.Count(call => call == "Snapshot"));
        var rows = (await File.ReadAllLinesAsync(Path.Combine(Repository.Root(), "docs/etcd/following.md")))
            .SkipWhile(line => !line.StartsWith("| call |", StringComparison.Ordinal)).TakeWhile(line => line.Length > 0);
        Assert.Empty(proxy.Calls.Except(rows.SelectMany(row => row.Split('|')[1].Split('`'))));
    }

    [Fact]
    [FullTier]
    public async Task The_source_survives_an_upgrade_and_its_leader_is_spared()
    {
        Tools.Require("etcd");
        await using var etcd = await new RealEtcd(ClusterOptions.Etcd(3, "etcd")).StartedAsync();
        Assert.SkipUnless(await etcd.IsBeforeAsync(minor: 5), "The installed etcd is not 3.4.");
        etcd.Program = [ReferenceEtcd.Program];
        etcd.Start(0);

        // Only the upgraded member is listed, as behind a balancer.
        await using var lutra = new LutraStore(1, $"--follow={etcd.Url(0)}");
        await lutra.FollowAsync();
        await lutra.UntilPrintsAsync("^0 ", "follow", "compare");
        Assert.Equal(0, await CallsAsync(etcd, "AuthStatus"));
        Assert.All(etcd.All, member => Assert.True(etcd.IsRunning(member)));
        Assert.SkipWhen(await etcd.IsBeforeAsync(minor: 5), "There is no newer etcd.");
        etcd.Start(1);
        etcd.Start(2);
        await etcd.UntilAsync(async () => await CallsAsync(etcd, "AuthStatus") > 0);

        lutra.More = [$"--follow={etcd.Endpoints}"];
        await lutra.FollowAsync();
        await etcd.UntilAsync(async () =>
        {
            await TryLeadAsync(etcd, member: 0);
            return await CallsAsync(etcd, "Watch", 1) + await CallsAsync(etcd, "Watch", 2) > 0;
        });
    }

    [Fact]
    [FullTier]
    public async Task The_watch_continues_when_the_only_endpoint_begins_to_lead()
    {
        await using var etcd = await new RealEtcd(ClusterOptions.Etcd(3, ReferenceEtcd.Program)).StartedAsync();
        await etcd.UntilAsync(() => TryLeadAsync(etcd, member: 1));
        await using var lutra = new LutraStore(1, $"--follow={etcd.Url(0)}");
        var node = lutra.Start(0);
        await lutra.UntilAsync("/follow", "last_equal");
        var (watches, failures) = (await CallsAsync(etcd, "Watch"), Failures());
        await etcd.UntilAsync(() => TryLeadAsync(etcd, member: 0));
        var polls = await CallsAsync(etcd, "LeaseLeases");
        await etcd.UntilAsync(async () => await CallsAsync(etcd, "LeaseLeases") >= polls + 4);

        // The election may fail a read, which also ends the watch.
        Assert.True(await CallsAsync(etcd, "Watch") == watches || Failures() > failures);

        int Failures() => node.Output.AsSpan().Count("Following the source failed");
    }

    [Fact]
    [FullTier]
    public async Task After_a_restart_the_lag_is_known_and_a_large_backlog_comes_as_a_snapshot()
    {
        await using var etcd = await RealEtcd.StartAsync();
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        var backup = Directory.CreateDirectory(Path.Combine(etcd.Folder, "backup")).FullName;
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}", $"--backup-to={backup}");
        await lutra.FollowAsync();
        await etcd.Client.PutAsync("a", "1");
        await lutra.ReadyAsync();
        lutra.KillAll();
        proxy.Cut();
        var lost = DateTime.UtcNow;
        await Parallel.ForAsync(0, 5100, new ParallelOptions { MaxDegreeOfParallelism = 100 }, async (at, stop) =>
            await etcd.Client.PutAsync($"{at}", "1", cancellationToken: stop));
        lutra.StartAll();
        await lutra.UntilPhaseAsync("following");
        var (away, metrics) = ((DateTime.UtcNow - lost).TotalSeconds, await lutra.RequestAsync(HttpMethod.Get, "/metrics"));
        Assert.InRange(ValueOf(metrics, "lutra_follow_lag_seconds"), away, ValueOf(metrics, "lutra_backup_age_seconds"));

        proxy.Heal();
        await lutra.UntilEqualAsync(etcd);
        Assert.Equal(2, await CallsAsync(etcd, "Snapshot"));
    }

    [Fact]
    [FullTier]
    public async Task A_refused_value_costs_one_snapshot_and_a_large_only_member_no_unrequested_hash()
    {
        await using var etcd = await RealEtcd.StartAsync(options: "--max-request-bytes=4000000");
        await etcd.Client.PutAsync(new PutOperation("large"u8.ToArray(), new byte[3_000_000]));
        for (var key = 0; key < 36; key++)
            await etcd.Client.PutAsync(new PutOperation(BitConverter.GetBytes(key), new byte[1_000_000]));
        await etcd.Client.CompactAsync(new Revision(await etcd.RevisionAsync()));
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        lutra.StartAll();
        await lutra.UntilAsync("/doctor", "Nothing more is copied");
        Assert.Equal(1, await CallsAsync(etcd, "Snapshot"));

        await etcd.Client.DeleteAsync("large");
        await etcd.Client.CompactAsync((await etcd.Client.PutAsync("later", "1")).Revision);
        await lutra.UntilAsync("/doctor", "source_not_compared");
        await lutra.UntilAsync(async () =>
            !(await lutra.RequestAsync(HttpMethod.Get, "/doctor")).Contains("Nothing more is copied", StringComparison.Ordinal));
        Assert.Equal(0, await CallsAsync(etcd, "HashKV"));

        // A script need not request the comparison that a takeover requires.
        Assert.Contains("last_equal", await lutra.RequestAsync(HttpMethod.Post, "/follow/takeover"), StringComparison.Ordinal);
        await lutra.UntilPhaseAsync("taken_over");
    }

    [Fact]
    [FullTier]
    public async Task A_backlog_of_few_large_revisions_comes_as_a_snapshot()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await lutra.FollowAsync();
        await lutra.UntilAsync(async () => Directory.GetFiles(lutra.Folder, "source-notes", SearchOption.AllDirectories) is [var notes]
            && await File.ReadAllLinesAsync(notes) is [_, not "0", ..]);
        lutra.KillAll();
        for (var revision = 0; revision < 80; revision++)
            await etcd.Client.PutAsync(new PutOperation("large"u8.ToArray(), new byte[1_000_000]));
        await lutra.FollowAsync();
        Assert.Equal(2, await CallsAsync(etcd, "Snapshot"));
        await lutra.UntilPrintsAsync("^0 The hashes were equal", "follow", "compare");
    }

    [Fact]
    [FullTier]
    public async Task Roles_are_followed_through_a_port_that_serves_only_grpc()
    {
        await using var etcd = await new RealEtcd(ClusterOptions.Etcd(3, ReferenceEtcd.Program)).StartedAsync();
        Assert.SkipWhen(await etcd.IsBeforeAsync(minor: 5), "etcd 3.4 does not reveal changes of roles.");
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        await lutra.FollowAsync();
        await etcd.Client.Users.ChangeAsync(new AddRole("app"));
        await lutra.UntilAsync(async () => (await lutra.Client.Users.RolesAsync()).Contains("app"));
    }

    [Fact]
    [FullTier]
    public async Task A_changed_password_is_read_from_its_file()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await etcd.EnableAuthAsync();
        var file = Path.Combine(etcd.Folder, "user");
        await File.WriteAllTextAsync(file, "root:outdated\n");
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}", $"--follow-user-file={file}") { HasAuth = true };
        var node = lutra.Start(0);
        await node.UntilAsync(() => Regex.IsMatch(node.Output, "authentication failed.*Correct the file"));
        await File.WriteAllTextAsync(file, $"root:{Store.RootPassword}\n");
        await lutra.UntilEqualAsync(etcd);
    }

    /// <summary>Whether the member leads. If not, the others are asked to transfer the leadership to it.</summary>
    private static async Task<bool> TryLeadAsync(RealEtcd etcd, int member)
    {
        var status = await etcd.CallAsync("Maintenance/Status", new V3.StatusRequest(), V3.StatusResponse.Parser, member);
        if (status.Leader == status.Header.MemberId)
            return true;
        var move = new V3.MoveLeaderRequest { TargetID = status.Header.MemberId };
        foreach (var other in etcd.All.Except([member]))
        {
            await ((Task)etcd.CallAsync("Maintenance/MoveLeader", move, V3.MoveLeaderResponse.Parser, other))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        return false;
    }

    private static double ValueOf(string metrics, string name) =>
        JsonElement.Parse(Regex.Match(metrics, $@"\n{name} (\S+)").Groups[1].Value).GetDouble();

    private static async Task<int> CallsAsync(RealEtcd etcd, string method, int member = 0)
    {
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync(new Uri(etcd.Url(member), "/metrics"));
        var name = $"grpc_server_started_total{{grpc_method=\"{method}\"";
        return metrics.Contains(name, StringComparison.Ordinal) ? (int)ValueOf(metrics, $@"{name}\S+") : 0;
    }
}
