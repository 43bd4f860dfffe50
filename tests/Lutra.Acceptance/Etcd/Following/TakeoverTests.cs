using System.Text.RegularExpressions;
using static Lutra.Acceptance.Etcd.Following.FollowTests;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>lutra follow takeover loses no write, and never leaves two stores writable.</summary>
public sealed class TakeoverTests
{
    private const string Alarm = "etcdserverpb.Maintenance/Alarm";
    private const string EndedPhase = "\"phase\":\"(following|taken_over)\"";

    [Fact]
    public async Task A_takeover_under_load_loses_no_write_and_watches_resume()
    {
        var members = Tier.Pick(1, full: 3);
        await using var etcd = await RealEtcd.StartAsync(members, hasTls: true);
        await etcd.EnableAuthAsync();
        var lease = (await etcd.Client.GrantLeaseAsync(7200)).Lease;
        await using var lutra = new LutraStore(
            members, [$"--follow={etcd.Endpoints}", $"--follow-user=root:{Store.RootPassword}", .. etcd.FollowOptions])
        {
            HasAuth = true,
        };
        await lutra.FollowAsync();
        var exposed = await etcd.IsBeforeAsync(minor: 6) ? "The source is an etcd before 3.6" : "";
        if (members > 1)
            await lutra.UntilPrintsAsync($"^1 .*{exposed}.*The takeover will:.*keeps a lock.*Confirm with --yes", "follow", "takeover");
        await lutra.UntilPrintsAsync("^0 .*The takeover will:", "follow", "takeover", "--dry-run", "--yes");

        var first = await etcd.RevisionAsync() + 1;
        var writing = WriteUntilFrozenAsync(etcd);
        await lutra.UntilPrintsAsync(
            "^0 (?=.*The source still answers reads).*This cluster accepts writes.*The hashes were equal", "follow", "takeover", "--yes");
        var (acknowledged, last) = (await writing, await etcd.RevisionAsync());
        Assert.InRange(acknowledged, first, last);
        Assert.Equal(last + 1, (await lutra.Client.PutAsync("counter", "after")).Revision.Value);
        Assert.Equal(7200, (await lutra.Client.KeepAliveAsync(lease)).TtlSeconds);
        await foreach (var batch in lutra.Client.WatchAsync(new WatchOperation(KeyRange.All, new Revision(first))))
        {
            foreach (var happened in batch.Events)
                Assert.Equal(first++, happened.Current.ModRevision.Value);
            if (first > last + 1)
                break;
        }

        await lutra.UntilAsync("/doctor", "is more open than its source");
        if (members > 1)
            await lutra.UntilPrintsAsync("^1 .*The takeover is complete", "follow", "abort");
        await lutra.UntilAsync("/doctor", "is frozen, but still answers reads");
        await lutra.UntilAsync("/doctor", $"keeps a lock that this cluster gives away. {exposed}");
        etcd.KillAll();
        await lutra.UntilAsync("/metrics", "\nlutra_follow_source_answers 0\n");
    }

    /// <param name="call">The first call raises the alarm, and the second lists the alarms just before the promotion.</param>
    [Theory]
    [FullTier]
    [InlineData(1, false, false)]
    [InlineData(1, false, true)]
    [InlineData(1, true, false)]
    [InlineData(1, true, true)]
    [InlineData(2, false, false)]
    [InlineData(2, true, true)]
    public async Task After_a_crash_of_everything_a_takeover_is_finished_or_aborted(int call, bool isDelivered, bool aborts)
    {
        await using var etcd = await RealEtcd.StartAsync(options: SourceProxy.OnlyWay);
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(3, $"--follow={proxy.Address}");
        await new RandomWrites(etcd.Client, seed: 3).RunAsync(50);
        await lutra.FollowAsync();
        var reached = proxy.CutAt(Alarm, call, isDelivered);
        using (LutraProcess.Start(lutra.With("follow", "takeover", "--yes")))
            await reached;
        if (call > 1 || isDelivered)
            await etcd.UntilAsync(async () => !await etcd.AcceptsWritesAsync());
        await CrashAsync(etcd, proxy, lutra, "freezing");
        await lutra.UntilPrintsAsync("^0 .*already in progress", "follow", "takeover", "--dry-run");
        if (aborts)
        {
            // Thawing is crashed too, before and after the source has disarmed the alarm.
            await lutra.UntilAsync(async () => (await lutra.RequestAsync(HttpMethod.Post, "/follow/abort")).Length > 0);
            reached = proxy.CutAt(Alarm, 1, isDelivered);
            proxy.Heal();
            await reached;
            await CrashAsync(etcd, proxy, lutra, "thawing");
            proxy.Heal();
            Assert.StartsWith("0 ", Line(await lutra.RunAsync("follow", "abort", "--timeout=2m")), StringComparison.Ordinal);
            Assert.Equal((true, false), (await etcd.AcceptsWritesAsync(), await lutra.AcceptsWritesAsync()));
            await lutra.UntilEqualAsync(etcd);
        }

        proxy.Heal();
        await lutra.ReadyAsync();
        Assert.Matches("^0 .*accepts writes. The hashes were equal", Line(await lutra.RunAsync("follow", "takeover", "--yes")));
        Assert.Equal((false, true), (await etcd.AcceptsWritesAsync(), await lutra.AcceptsWritesAsync()));
    }

    [Fact]
    [FullTier]
    public async Task After_a_crash_before_the_final_comparison_the_source_stays_frozen_and_leases_expire()
    {
        await using var etcd = await RealEtcd.StartAsync(options: SourceProxy.OnlyWay);
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        await lutra.FollowAsync();
        await lutra.UntilAsync("/follow", "\"last_equal\"");
        var reached = proxy.CutAt("etcdserverpb.Maintenance/HashKV", 1, delivers: false);
        await etcd.Client.PutAsync("leased", "1", TimeSpan.FromSeconds(10));
        await lutra.RequestAsync(HttpMethod.Post, "/follow/takeover");
        await reached;
        await CrashAsync(etcd, proxy, lutra, "taken_over");
        Assert.False(await etcd.AcceptsWritesAsync());
        await lutra.UntilAsync(async () => await lutra.Client.GetAsync("leased") is null);
        proxy.Heal();
        await lutra.UntilAsync("/follow", "\"final\":true");
        Assert.Matches("^0 .*The hashes were equal", Line(await lutra.RunAsync("follow", "takeover")));

        // A script that disarms all alarms does not leave the source writable.
        var alarms = await etcd.CallAsync("Maintenance/Alarm", new V3.AlarmRequest(), V3.AlarmResponse.Parser);
        var disarm = new V3.AlarmRequest
        {
            Action = V3.AlarmRequest.Types.AlarmAction.Deactivate,
            MemberID = Assert.Single(alarms.Alarms).MemberID,
            Alarm = V3.AlarmType.Corrupt,
        };
        await etcd.CallAsync("Maintenance/Alarm", disarm, V3.AlarmResponse.Parser);
        await etcd.UntilAsync(async () => !await etcd.AcceptsWritesAsync());
    }

    [Fact]
    [FullTier]
    public async Task A_forced_takeover_jumps_the_revision_and_freezes_the_source_when_it_returns()
    {
        await using var etcd = await RealEtcd.StartAsync(options: SourceProxy.OnlyWay);
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        var kept = (await etcd.Client.PutAsync("kept", "1")).Revision;
        await lutra.FollowAsync();
        proxy.Cut();
        await etcd.Client.PutAsync("lost", "1");
        Assert.Matches("^5 .*takeover --force", Line(await lutra.RunAsync("follow", "takeover", "--yes")));
        await lutra.UntilAsync("/doctor", "fails on");
        Assert.Matches(
            $"^0 .*Following [^ ]* fails on .*This cluster has revision {kept}. What .* may be lost.*only cut off.*by force. "
            + "This cluster accepts writes",
            Line(await lutra.RunAsync("follow", "takeover", "--force", "--yes")));
        Assert.InRange((await lutra.Client.PutAsync("new", "1")).Revision.Value, 1_000_000_000, long.MaxValue);
        Assert.Equal(kept, (await lutra.Client.GetAsync("kept"))?.ModRevision);

        proxy.Heal();
        await lutra.UntilAsync("/doctor", "It has 1 revision that this cluster never received");
        await etcd.UntilAsync(async () => !await etcd.AcceptsWritesAsync());
    }

    [Fact]
    [FullTier]
    public async Task A_source_that_an_alarm_NOSPACE_has_thawed_is_frozen_again()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await lutra.FollowAsync();
        Assert.StartsWith("0 ", Line(await lutra.RunAsync("follow", "takeover", "--yes")), StringComparison.Ordinal);
        foreach (var action in new[] { V3.AlarmRequest.Types.AlarmAction.Activate, V3.AlarmRequest.Types.AlarmAction.Deactivate })
        {
            var request = new V3.AlarmRequest { Action = action, MemberID = 1, Alarm = V3.AlarmType.Nospace };
            await etcd.CallAsync("Maintenance/Alarm", request, V3.AlarmResponse.Parser);
        }

        await etcd.UntilAsync(async () => !await etcd.AcceptsWritesAsync());
    }

    [Fact]
    [FullTier]
    public async Task A_former_source_that_refuses_the_login_is_a_problem()
    {
        await using var etcd = await RealEtcd.StartAsync(options: SourceProxy.OnlyWay);
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}", "--follow-user=root:wrong");
        await lutra.FollowAsync();
        proxy.Cut();
        Assert.StartsWith("0 ", Line(await lutra.RunAsync("follow", "takeover", "--force", "--yes")), StringComparison.Ordinal);
        await etcd.EnableAuthAsync();
        proxy.Heal();
        await lutra.UntilAsync("/doctor", "is not frozen, and may accept writes");
    }

    [Theory]
    [FullTier]
    [InlineData("--follow-cacert")]
    [InlineData("--follow-cert", "--follow-key")]
    public async Task A_former_source_whose_TLS_handshake_fails_is_a_problem(params string[] omitted)
    {
        await using var etcd = await RealEtcd.StartAsync(hasTls: true);
        await using var lutra = new LutraStore(1, [$"--follow={etcd.Endpoints}", .. etcd.FollowOptions]);
        await lutra.FollowAsync();
        await lutra.UntilPrintsAsync("^0 ", "follow", "takeover", "--yes");
        lutra.More = [.. lutra.More.Where(option => !omitted.Contains(option.Split('=')[0]))];
        await lutra.FollowAsync();
        await lutra.UntilPrintsAsync("^1 .*is not frozen, and may accept writes.*nor frozen: .*certificate", "doctor");
        etcd.KillAll();
        await lutra.UntilAsync("/metrics", "\nlutra_follow_source_answers 0\n");
    }

    [Fact]
    [FullTier]
    public async Task Another_cluster_at_the_addresses_of_the_former_source_is_reported_unless_it_is_this_one()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}") { Replaces = etcd };
        var saved = await etcd.SaveAsync();
        await lutra.FollowAsync();
        await lutra.UntilPrintsAsync("^1 .*The source answers, and will be frozen", "follow", "takeover", "--force");
        await lutra.UntilPrintsAsync("^0 ", "follow", "takeover", "--yes");
        lutra.KillAll();
        await etcd.RestoreAsync(saved, token: "another");
        etcd.StartAll();
        await etcd.ReadyAsync();
        await lutra.FollowAsync();
        await lutra.UntilAsync("/doctor", "Another cluster answers at the addresses of the former source");
        Assert.True(await etcd.AcceptsWritesAsync());

        // The node binds the address. After a restart it has asked nobody but itself.
        lutra.KillAll();
        etcd.KillAll();
        await lutra.FollowAsync();
        await etcd.ReadyAsync();
        await lutra.UntilAsync("/follow", "\"source_replaced\":false");
    }

    [Fact]
    [FullTier]
    public async Task A_takeover_is_given_up_if_users_change_in_the_frozen_source()
    {
        await using var etcd = await RealEtcd.StartAsync(options: SourceProxy.OnlyWay);
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        await lutra.FollowAsync();
        await lutra.UntilAsync("/follow", "\"last_equal\"");
        var reached = proxy.CutAt(Alarm, 1, delivers: true);
        await lutra.RequestAsync(HttpMethod.Post, "/follow/takeover");
        await reached;
        await etcd.UntilAsync(async () => !await etcd.AcceptsWritesAsync());
        await etcd.Client.Users.ChangeAsync(new AddUser("intruder", "password"));

        // The next session begins the phase again.
        proxy.Heal();
        var state = "";
        await lutra.UntilAsync(async () => Regex.IsMatch(state = await lutra.RequestAsync(HttpMethod.Get, "/follow"), EndedPhase));
        if (!await etcd.IsBeforeAsync(minor: 5))
        {
            Assert.Contains("users or roles changed during the takeover", state, StringComparison.Ordinal);
            Assert.Equal((true, false), (await etcd.AcceptsWritesAsync(), await lutra.AcceptsWritesAsync()));
            return;
        }

        // etcd 3.4 does not reveal the change.
        Assert.Empty(await lutra.Client.Users.UsersAsync());
    }

    [Fact]
    [FullTier]
    public async Task The_source_is_not_frozen_while_a_hash_stalls_it()
    {
        await using var etcd = await RealEtcd.StartAsync(options: SourceProxy.OnlyWay);
        using var proxy = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={proxy.Address}");
        await lutra.FollowAsync();
        await lutra.UntilAsync("/follow", "\"last_equal\"");
        var reached = proxy.HoldAt("etcdserverpb.Maintenance/HashKV");
        await lutra.RequestAsync(HttpMethod.Post, "/follow/compare");
        await reached;
        await lutra.RequestAsync(HttpMethod.Post, "/follow/takeover");
        for (var round = 0; round < 200; round++)
        {
            Assert.True(await etcd.AcceptsWritesAsync());
            await lutra.ReadyAsync();
        }

        proxy.Release();
        await lutra.UntilPhaseAsync("taken_over");
    }

    [Fact]
    [FullTier]
    public async Task Of_two_followers_only_one_takes_over()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var one = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await using var other = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await Task.WhenAll(one.FollowAsync(), other.FollowAsync());
        Assert.StartsWith("0 ", Line(await one.RunAsync("follow", "takeover", "--yes")), StringComparison.Ordinal);
        Assert.StartsWith("0 Took over", Line(await one.RunAsync("follow", "status")), StringComparison.Ordinal);
        await other.UntilPrintsAsync("^5 .*another cluster may have taken over", "get", "writable", "--timeout=2");
        Assert.Matches("^1 .*has not taken over.*another one has taken over", Line(await other.RunAsync("follow", "takeover", "--yes")));
        Assert.Equal(
            (false, true, false), (await etcd.AcceptsWritesAsync(), await one.AcceptsWritesAsync(), await other.AcceptsWritesAsync()));

        await other.UntilPrintsAsync("another one has taken over", "doctor");
        Assert.Matches("^0 .*another one has taken over", Line(await other.RunAsync("follow", "takeover", "--force", "--yes")));
        await other.UntilPrintsAsync("^1 .*another one has taken over.*write to only one cluster", "doctor");
        await other.UntilPrintsAsync("^1 Took over .*another one has taken over", "follow", "status");
    }

    [Fact]
    [FullTier]
    public async Task A_takeover_from_a_standby_is_given_up()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var first = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await first.FollowAsync();
        await using var second = new LutraStore(1, $"--follow={first.Endpoints}");
        await second.FollowAsync();
        Assert.Matches("^1 .*has not taken over.*itself a standby", Line(await second.RunAsync("follow", "takeover", "--yes")));
        Assert.Matches("^0 .*accepts writes", Line(await first.RunAsync("follow", "takeover", "--yes")));
        var written = (await first.Client.PutAsync("a", "1")).Revision;
        await second.FollowAsync();
        Assert.Equal(written, (await second.Client.GetAsync("a"))?.ModRevision);
        Assert.Equal((true, false), (await first.AcceptsWritesAsync(), await second.AcceptsWritesAsync()));
    }

    [Fact]
    [FullTier]
    public async Task A_standby_follows_Lutra_and_the_old_site_can_follow_it_in_turn()
    {
        await using var old = new LutraStore(1);
        await old.FollowAsync();
        var writes = new RandomWrites(old.Client, seed: 4);
        await writes.RunAsync(200);
        await using var standby = new LutraStore(1, $"--follow={old.Endpoints}");
        await standby.FollowAsync();
        await writes.RunAsync(200);
        await standby.UntilEqualAsync(old);
        Assert.Matches("^0 .*accepts writes. The hashes were equal", Line(await standby.RunAsync("follow", "takeover", "--yes")));
        Assert.False(await old.AcceptsWritesAsync());
        var id = Regex.Match(Line(await standby.RunAsync("follow", "status")), "standby [0-9a-f]{8}").Value;
        Assert.Matches($"^1 .*The {id} has frozen this cluster.*--follow", Line(await old.RunAsync("doctor")));

        old.KillAll();
        Directory.Delete(Path.Combine(old.Folder, "1"), recursive: true);
        old.More = [$"--follow={standby.Endpoints}"];
        await old.FollowAsync();
        await new RandomWrites(standby.Client, seed: 5).RunAsync(100);
        await old.UntilEqualAsync(standby);
    }

    [Fact]
    [FullTier]
    public async Task The_way_back_to_etcd_keeps_the_revisions()
    {
        await using var etcd = await RealEtcd.StartAsync();
        await using var lutra = new LutraStore(1, $"--follow={etcd.Endpoints}");
        await etcd.Client.PutAsync("before", "1");
        await lutra.FollowAsync();
        Assert.StartsWith("0 ", Line(await lutra.RunAsync("follow", "takeover", "--yes")), StringComparison.Ordinal);
        etcd.KillAll();
        await lutra.Client.PutAsync("after", "1", TimeSpan.FromHours(2));
        var expected = await lutra.PortraitAsync();

        // The alarm stops the writers, and travels in the snapshot.
        var freeze = new V3.AlarmRequest { Action = V3.AlarmRequest.Types.AlarmAction.Activate, Alarm = V3.AlarmType.Corrupt };
        await lutra.CallAsync("Maintenance/Alarm", freeze, V3.AlarmResponse.Parser);
        var file = Path.Combine(etcd.Folder, "back.db");
        await new Etcdctl(lutra.Addresses).PrintAsync("snapshot", "save", file);
        lutra.KillAll();
        await etcd.RestoreAsync(file);
        etcd.StartAll();
        await etcd.ReadyAsync();
        await new Etcdctl(etcd.Addresses).PrintAsync("alarm", "disarm");
        Assert.Equal(expected, await etcd.PortraitAsync());
        Assert.True(await etcd.AcceptsWritesAsync());
    }

    [Theory]
    [FullTier]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_source_that_its_balancer_has_dropped_is_reached_directly_or_thawed_by_hand(bool isReachable)
    {
        await using var etcd = await RealEtcd.StartAsync(options: isReachable ? [] : [SourceProxy.OnlyWay]);
        using var balancer = new SourceProxy(etcd.Addresses[0]);
        await using var lutra = new LutraStore(1, $"--follow={balancer.Address}");
        await lutra.FollowAsync();
        Assert.Equal(!isReachable, Line(await lutra.RunAsync("follow", "takeover")).Contains("alarm disarm", StringComparison.Ordinal));
        var reached = balancer.CutAt(Alarm, 1, delivers: true);
        await lutra.RequestAsync(HttpMethod.Post, "/follow/takeover");
        await reached;
        await etcd.UntilAsync(async () => !await etcd.AcceptsWritesAsync());
        await CrashAsync(etcd, balancer, lutra, isReachable ? "taken_over" : "freezing");
        if (!isReachable)
        {
            await lutra.UntilPrintsAsync("^5 .*may still be frozen.*etcdctl alarm disarm", "follow", "abort", "--timeout=3");
            await etcd.Etcdctl.PrintAsync("alarm", "disarm");
        }

        Assert.Equal((!isReachable, isReachable), (await etcd.AcceptsWritesAsync(), await lutra.AcceptsWritesAsync()));
    }

    /// <summary>Kills both sides, and starts them again without a connection between them.</summary>
    private static async Task CrashAsync(RealEtcd etcd, SourceProxy proxy, LutraStore lutra, string phase)
    {
        lutra.KillAll();
        proxy.Cut();
        etcd.StartAll();
        lutra.StartAll();
        await etcd.ReadyAsync();
        await lutra.UntilPhaseAsync(phase);
        await lutra.UntilAsync(async () => await lutra.AcceptsWritesAsync() == (phase == "taken_over"));
    }

    /// <summary>Returns the revision of the last acknowledged write.</summary>
    private static async Task<long> WriteUntilFrozenAsync(Store source)
    {
        for (var last = 0L; ;)
        {
            try
            {
                last = (await source.Client.PutAsync("counter", $"{last}")).Revision.Value;
            }
            catch (LutraException frozen) when (frozen.Error == LutraError.Corrupt)
            {
                return last;
            }
            catch (LutraException slow) when (slow.Error == LutraError.OutcomeUnknown)
            {
                // etcd gives up on a write after seconds.
            }
        }
    }
}
