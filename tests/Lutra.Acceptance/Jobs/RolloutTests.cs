using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class RolloutTests : IAsyncLifetime
{
    private const string Check = "--check 'test -e up.$N.$V -a ! -e hold.$V' --check-timeout 1h";

    private RealCluster cluster = null!;
    private JobSite site = null!;
    private string connection = "";
    private string minServing = "0";

    public async ValueTask InitializeAsync()
    {
        cluster = await RealCluster.StartAsync(1);
        site = new JobSite { Endpoints = cluster.Address(0) };

        // The file hold.VALUE keeps the server from becoming ready, and bad.VALUE or bad.VALUE.REPLICA makes it exit.
        // The file crash.VALUE makes it exit when it is already up, with the code in it or 8.
        site.Script("server", """
            echo $V >>log
            while [ -e hold.$V ]; do sleep 0.05; done
            [ -z "$V" -o -e bad.$V -o -e bad.$V.$N ] && exit 9
            trap 'rm up.$N.$V; exit 0' TERM; touch up.$N.$V
            while sleep 0.2; do [ -e crash.$V ] && { read -r code <crash.$V; exit ${code:-8}; }; done
            """);
        await site.RunAsync("touch bad.typo");
        await SetAsync("old");
    }

    public async ValueTask DisposeAsync()
    {
        site?.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Replicas_take_turns_and_those_that_wait_go_straight_to_a_second_change()
    {
        await StartAsync(3);
        await BeginTurnAsync("first");
        Assert.Matches("(?s)waiting.*waiting", await StatusAsync(7, "--wait 5"));
        await SetAsync("second");
        await site.RunAsync("rm hold.first");
        await StatusAsync(0);

        // Neither write changes a variable.
        await SetAsync("second");
        await cluster.Client.PutAsync("app/PATH", "ignored");
        await StatusAsync(0);
        Assert.Equal(["old", "old", "old", "first", "second", "second", "second"], site.Log);
    }

    [Fact]
    public async Task A_bad_change_reaches_one_replica_and_new_replicas_start_with_the_last_good_revision()
    {
        var replicas = await StartAsync(2);
        await CompactAsync();
        var bad = await SetAsync("typo");
        await cluster.Client.PutAsync("app/PATH", "ignored");
        var output = await StatusAsync(1);
        var failed = Assert.Single(replicas, replica => replica.Output.Contains("Restarting", StringComparison.Ordinal));
        Assert.Matches($@"Revision {bad} failed on replica \S+:{failed.Id}\. The program exited with code 9.\n.*undo {bad}\n", output);
        Assert.DoesNotMatch(@"\b(typo|old)\b", await site.RunAsync("lutra get --prefix roll/"));

        Array.ForEach(replicas, replica => replica.Terminate());
        await Task.WhenAll(replicas.Select(replica => EndsAsync(replica, 0)));
        Assert.Contains("No replica", await StatusAsync(3), StringComparison.Ordinal);
        await SaysAsync(Start(3), "keeps its settings");
        await site.RunAsync($"lutra undo {bad} --yes");
        await StatusAsync(0);
        Assert.Equal(["old", "old", "typo", "old", "old"], site.Log);
    }

    [Fact]
    public async Task After_a_compaction_a_new_replica_does_not_start_and_a_running_one_stays_halted_until_a_retry()
    {
        await StartAsync(1);
        await SetAsync("typo");
        await StatusAsync(1);
        await CompactAsync();
        Assert.Contains("Correct the settings", await EndsAsync(Start(2), 2), StringComparison.Ordinal);
        await site.RunAsync("rm bad.typo");
        var advice = await StatusAsync(1);
        Assert.Contains("are compacted", advice, StringComparison.Ordinal);
        Assert.DoesNotContain("undo", advice, StringComparison.Ordinal);
        await cluster.Client.DeleteAsync("roll/failure");
        await StatusAsync(0);
        Assert.Equal(["old", "typo", "old", "typo"], site.Log);
    }

    [Fact]
    public async Task After_a_compaction_a_new_replica_takes_the_last_good_settings_from_its_file()
    {
        const string WithFile = $"{Check} --fallback-file last.json";
        await StartAsync(1, WithFile);
        await SetAsync("typo");
        await StatusAsync(1);
        await CompactAsync();
        await SaysAsync(Start(2, WithFile), "keeps its settings");
        await SetAsync("new");
        await StatusAsync(0, "--replicas 2");
        Assert.Equal(["old", "typo", "old", "old", "new", "new"], site.Log);
    }

    [Fact]
    public async Task A_change_that_fails_on_a_later_replica_is_no_longer_the_last_good_one()
    {
        await StartAsync(1);
        await BeginTurnAsync("new");
        var second = Start(2);
        await SaysAsync(second, "the last good one");
        await site.RunAsync("mv hold.new bad.new.2");
        await StatusAsync(1);
        await SaysAsync(Start(3), "keeps its settings");
        Assert.Equal(["old", "new", "old", "new", "old", "old"], site.Log);
    }

    [Theory]
    [InlineData("new", 0, "old new")]
    [InlineData("typo", 1, "old typo old")]
    public async Task A_stopped_service_tries_the_current_settings_first(string value, int code, string starts)
    {
        var replica = (await StartAsync(1))[0];
        replica.Terminate();
        await EndsAsync(replica, 0);
        await SetAsync(value);
        Start(1);
        await StatusAsync(code, "--replicas 1");
        Assert.Equal(starts.Split(' '), site.Log);
    }

    [Fact]
    public async Task A_replica_that_crashes_on_the_last_good_settings_does_not_try_the_failed_ones()
    {
        await StartAsync(1);
        await site.RunAsync("touch bad.new.1 bad.old.2");
        await SetAsync("new");
        await StatusAsync(1);
        Assert.Contains("are not tried", await EndsAsync(Start(2), 9), StringComparison.Ordinal);
        Assert.Equal(["old", "new", "old", "old"], site.Log);
    }

    [Fact]
    public async Task Failed_settings_that_are_written_again_stay_failed_after_a_compaction()
    {
        await StartAsync(1);
        await SetAsync("typo");
        await StatusAsync(1);
        await SetAsync("typo");
        await StatusAsync(1);
        await CompactAsync();
        Assert.Contains("Correct the settings", await EndsAsync(Start(2), 2), StringComparison.Ordinal);
        Assert.Equal(["old", "typo", "old"], site.Log);
    }

    [Fact]
    public async Task The_withdrawn_settings_of_a_canary_do_not_stay_the_good_ones()
    {
        await StartAsync(1);
        await site.RunAsync("touch bad.new.1");
        var canarys = await SetAsync("new");
        await StatusAsync(1);
        await cluster.Client.PutAsync("roll/good", $"{canarys}");
        var withdrawal = await SetAsync("old");
        await StatusAsync(0);
        Assert.Equal($"{withdrawal}", (await cluster.Client.GetAsync("roll/good"))!.Text());
    }

    [Fact]
    public async Task A_replica_that_cannot_return_is_named_and_holds_the_others_until_it_is_replaced()
    {
        var replicas = await StartAsync(2);
        await BeginTurnAsync("typo");
        var first = await HolderAsync(replicas);
        await site.RunAsync("mv hold.typo bad.old");
        await EndsAsync(first, 9);
        await SetAsync("new");
        var status = site.Start("lutra rollout status roll --replicas 2");
        await SaysAsync(status, $":{first.Id} is down. The program exited with code 9.");
        Start(3);
        await EndsAsync(status, 0);
        Assert.Equal(["old", "old", "typo", "old", "old", "new", "new"], site.Log);
        Assert.Null(await cluster.Client.GetAsync("roll/down"));
    }

    [Fact]
    public async Task A_replica_starts_from_its_file_which_never_decides_the_good_revision()
    {
        const string Options = $"{Check} --fallback-file saved";
        var replica = (await StartAsync(1, Options))[0];
        await SetAsync("typo");
        await StatusAsync(1);
        replica.Terminate();
        await EndsAsync(replica, 0);

        // The service moves on without this replica. The settings in its file become current again, but no replica accepts them.
        await SetAsync("new");
        replica = (await StartAsync(1))[0];
        replica.Terminate();
        await EndsAsync(replica, 0);
        await SetAsync("old");
        await SetAsync("typo");
        var good = await cluster.Client.GetAsync("roll/good");
        cluster.Kill(0);
        await SaysAsync(Start(1, $"{Options} --timeout 10"), "Starting with the settings in");
        cluster.Start(0);
        await cluster.ReadyAsync(0);
        await StatusAsync(1, "--replicas 1");
        Assert.Equal(["old", "typo", "old", "new", "old", "typo", "old", "new"], site.Log);
        Assert.Equal(good, await cluster.Client.GetAsync("roll/good"));
        await site.RunAsync("grep -q new saved");
    }

    [Fact]
    public async Task Unusable_settings_fail_without_a_restart_and_every_change_since_is_named()
    {
        await StartAsync(1);
        var first = await SetAsync(new string('x', 200_000));
        Assert.Contains("128 KiB", await StatusAsync(1), StringComparison.Ordinal);
        Assert.Equal(["old"], site.Log);
        var second = await SetAsync("typo");
        Assert.Contains($"lutra undo {second} && lutra undo {first}\n", await StatusAsync(1), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_that_hangs_fails_the_change_and_is_killed()
    {
        Start(1, "--check '[ $V = old ] || flock check.lock sleep 300' --check-timeout 4");
        await StatusAsync(0, "--replicas 1");
        await SetAsync("new");
        Assert.Contains("did not succeed within 4s", await StatusAsync(1), StringComparison.Ordinal);
        await site.RunAsync("flock -n check.lock true");
        Assert.Equal(["old", "new", "old"], site.Log);
    }

    [Fact]
    public async Task A_program_that_cannot_be_started_again_fails_the_change()
    {
        var replica = (await StartAsync(1))[0];
        await site.RunAsync("chmod -x server");
        await SetAsync("new");
        await EndsAsync(replica, 126);
        Assert.Contains("could not be started: Permission denied", await StatusAsync(3), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replica_that_never_became_ready_fails_the_rollout_and_takes_the_correction()
    {
        Start(1, "--check '[ $V = new ]' --check-timeout 3");
        Assert.Contains("has not become ready", await StatusAsync(1, "--replicas 1"), StringComparison.Ordinal);
        await SetAsync("new");
        await StatusAsync(0);
    }

    [Fact]
    public async Task A_replica_returns_to_its_settings_without_the_store_and_records_the_failure_later()
    {
        await StartAsync(2);
        await BeginTurnAsync("typo");
        cluster.Process(0).Kill();
        await site.RunAsync("rm hold.typo");
        await Poll.UntilAsync(() => site.Log.Length == 4);
        cluster.Start(0);
        await cluster.ReadyAsync(0);
        await StatusAsync(1);
        Assert.Equal(["old", "old", "typo", "old"], site.Log);
    }

    [Fact]
    public async Task A_replica_that_is_killed_in_its_turn_does_not_hold_up_the_others()
    {
        var replicas = await StartAsync(2);
        await BeginTurnAsync("new");
        Signal(await HolderAsync(replicas), "KILL");
        await site.RunAsync("rm hold.new");
        Assert.Contains("1 of 1 replicas", await StatusAsync(0), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_that_keeps_ending_whole_replicas_fails_and_can_be_tried_again()
    {
        var replica = (await StartAsync(1))[0];
        var bad = await BeginTurnAsync("hang");
        for (var turn = 1; turn <= 3; turn++)
        {
            await HasStartedAsync("hang", times: turn);
            replica.Terminate();
            await EndsAsync(replica, 143);
            replica = Start(turn + 1);
        }

        Assert.Matches($"Revision {bad} failed .* repeatedly stopped", await StatusAsync(1, "--replicas 1 --wait 1m"));
        Assert.Equal(["old", "hang", "hang", "hang", "old"], site.Log);
        await site.RunAsync("rm hold.hang");
        await cluster.Client.DeleteAsync("roll/failure");
        await StatusAsync(0);
    }

    [Fact]
    public async Task A_redeployment_that_interrupts_every_turn_does_not_halt_a_change()
    {
        var replicas = await StartAsync(3);
        await BeginTurnAsync("new");
        for (var turn = 1; turn <= 3; turn++)
        {
            await HasStartedAsync("new", times: turn);
            var holder = await HolderAsync(replicas);
            holder.Terminate();
            await EndsAsync(holder, 143);

            // This spares the wait for its hold to expire.
            await cluster.Client.DeleteAsync("roll/down");
        }

        Array.ForEach([4, 5, 6], number => Start(number));
        await HasStartedAsync("new", times: 6);
        await site.RunAsync("rm hold.new");
        await StatusAsync(0, "--replicas 3");
        Assert.DoesNotContain("attempts", await site.RunAsync("lutra get --prefix roll/"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_only_replica_that_serves_goes_last()
    {
        var serving = (await StartAsync(1))[0];
        var unready = Start(2, "--check 'test -e up.2.new' --check-timeout 5");
        await StatusAsync(1, "--replicas 2");

        // The pause puts the serving replica first in the queue.
        Signal(unready, "STOP");
        await SetAsync("typo");
        await site.RunAsync("sh -c 'until lutra get --prefix roll/ | grep -E \"waiting|restarting|halted\"; do sleep 0.1; done'");
        Signal(unready, "CONT");
        await SaysAsync(serving, "keeps its settings");
        Assert.DoesNotContain("Restarting", serving.Output, StringComparison.Ordinal);
        await SetAsync("new");
        await StatusAsync(0);
    }

    [Fact]
    public async Task The_only_replica_that_serves_does_not_wait_for_ever_for_one_that_keeps_starting()
    {
        await StartAsync(1, "--check true --check-timeout 10");
        await ReportOtherAsync("starting");
        await SetAsync("new");
        await HasStartedAsync("new", times: 1);
    }

    [Fact]
    public async Task A_compacted_failure_ends_if_the_settings_were_written_since()
    {
        var halted = (await StartAsync(1))[0];
        await SetAsync("typo");
        await StatusAsync(1);
        halted.Terminate();
        await EndsAsync(halted, 0);
        await SetAsync("new");
        await CompactAsync();
        await StartAsync(1);
    }

    [Fact]
    public async Task A_crash_after_the_check_fails_a_change_that_is_still_rolling_out()
    {
        // Only one replica passes this check with the new value.
        await StartAsync(3, "--check 'test -e up.$N.$V && { [ $V = old ] || mkdir passed; }' --check-timeout 1h");
        var bad = await SetAsync("late");
        await HasStartedAsync("late", times: 2);
        await site.RunAsync("touch crash.late");
        await StatusAsync(1);
        await SaysAsync(Start(4), "keeps its settings");
        Assert.Matches("(?s)(halted.*){4}", await StatusAsync(1));
        Assert.Equal(2, site.Log.Count(line => line == "late"));
        await site.RunAsync($"lutra undo {bad} --yes");
        await StatusAsync(0, "--replicas 4");
    }

    [Theory]
    [InlineData(0, "1h", true)]
    [InlineData(0, "0", false)]
    [InlineData(143, "1h", false)]
    public async Task Exit_code_0_fails_a_change_only_until_the_replica_is_steady(int code, string servingTime, bool fails)
    {
        minServing = servingTime;
        var replica = (await StartAsync(1))[0];
        await SetAsync("new");
        await StatusAsync(0);
        await ReportOtherAsync("restarting");
        await site.RunAsync($"sh -c 'echo {code} >code; mv code crash.new'");
        await (fails ? SaysAsync(replica, "keeps its settings") : EndsAsync(replica, code));
        Assert.Equal(fails, await cluster.Client.GetAsync("roll/failure") is not null);
    }

    [Fact]
    public async Task Status_waits_for_steady_replicas_only_on_request()
    {
        await StartAsync(1);
        await StatusAsync(0, "--steady");
        minServing = "1h";
        var second = Start(2);
        await StatusAsync(0, "--replicas 2");
        Assert.Contains($":{second.Id} has served for --min-serving", await StatusAsync(7, "--steady --wait 3"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_crash_after_the_rollout_is_an_ordinary_exit_even_if_a_later_change_has_halted_another_replica()
    {
        var replicas = await StartAsync(2);
        await SetAsync("new");
        await StatusAsync(0);
        await ReportOtherAsync("halted");
        await site.RunAsync("touch crash.new");
        await Task.WhenAll(replicas.Select(replica => EndsAsync(replica, 8)));
    }

    [Fact]
    public async Task A_first_start_that_fails_during_an_outage_keeps_its_exit_code()
    {
        await site.RunAsync("touch hold.old");
        var replica = Start(1);
        await site.LogsAsync(replica, "old");
        cluster.Process(0).Kill();
        await site.RunAsync("mv hold.old bad.old");
        await EndsAsync(replica, 9);
    }

    [Fact]
    public async Task On_etcd_a_deletion_that_ends_the_program_too_soon_is_found_and_halted()
    {
        Tools.Require("etcd");
        await using var etcd = await new RealCluster(ClusterOptions.Etcd(1, "etcd")).StartedAsync();
        connection = $"--endpoints {etcd.Address(0)}";
        await etcd.Client.PutAsync("app/V", "old");
        await etcd.Client.PutAsync("app/W", "other");
        await StartAsync(2, "--min-ready 3");
        var deleted = await etcd.Client.DeleteAsync(Do.Delete("app/V"));
        Assert.Contains($"\"undo\":[{deleted.Revision}]", await StatusAsync(1, "-o json"), StringComparison.Ordinal);
        await etcd.Client.PutAsync("app/V", "new");
        await StatusAsync(0);
        Assert.Equal(["old", "old", "", "old", "new", "new"], site.Log);
    }

    [Fact]
    public async Task Settings_need_only_be_readable_and_a_denial_names_what_is_missing()
    {
        site.Script("accounts", """
            set -e
            lutra user add root:secret; lutra user grant-role root root
            lutra role add app; lutra user add app:secret; lutra user grant-role app app
            lutra role grant-permission app read --prefix app/; lutra role grant-permission app readwrite --prefix roll/
            lutra auth enable --user root:secret
            """);
        await site.RunAsync("accounts");
        connection = "--user app:secret";
        await StartAsync(1);
        await site.RunAsync("lutra put app/V new --user root:secret");
        await StatusAsync(0);
        Assert.Equal(["old", "new"], site.Log);
        Assert.Matches("prefix .other/", await site.RunAsync($"lutra run {connection} --prefix app --restart --rollout other -- true", 6));
        Assert.Matches("key roll.cooldown", await site.RunAsync($"lutra lock roll {connection} --cooldown 1h -- true", 6));
    }

    private LutraProcess Start(int number, string readiness = Check) => site.Start(
        $"env N={number} lutra run {connection} --prefix app --restart --rollout roll --min-serving {minServing} {readiness} -- server");

    private async Task<LutraProcess[]> StartAsync(int count, string readiness = Check)
    {
        LutraProcess[] replicas = [.. Enumerable.Range(1, count).Select(number => Start(number, readiness))];
        await StatusAsync(0, $"--replicas {count}");
        return replicas;
    }

    private async Task<Revision> BeginTurnAsync(string value)
    {
        await site.RunAsync($"touch hold.{value}");
        var revision = await SetAsync(value);
        await HasStartedAsync(value, times: 1);
        return revision;
    }

    private Task HasStartedAsync(string value, int times) => Poll.UntilAsync(() => site.Log.Count(line => line == value) >= times);

    private async Task<LutraProcess> HolderAsync(LutraProcess[] replicas)
    {
        var holder = (await cluster.Client.Elections.LeaderAsync("roll/turn"))!.Text();
        return replicas.Single(replica => holder.EndsWith($":{replica.Id}", StringComparison.Ordinal));
    }

    private async Task ReportOtherAsync(string state)
    {
        var now = (await cluster.Client.GetAsync("app/V"))!.ModRevision;
        await cluster.Client.PutAsync("roll/replicas/other", $$"""{"name":"other","state":"{{state}}","revision":{{now}},"answers":0}""");
    }

    private async Task CompactAsync() => await cluster.Client.CompactAsync((await cluster.Client.PutAsync("unrelated", "")).Revision);

    private async Task<Revision> SetAsync(string value) => (await cluster.Client.PutAsync("app/V", value)).Revision;

    private Task<string> StatusAsync(int code, string options = "") =>
        site.RunAsync($"lutra rollout status roll {connection} {options}", code);
}
