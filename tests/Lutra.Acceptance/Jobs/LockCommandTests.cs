using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class LockCommandTests(JobNode node) : IClassFixture<JobNode>, IDisposable
{
    private readonly JobSite site = new() { Endpoints = node.Address };

    public void Dispose() => site.Dispose();

    [Fact]
    public async Task The_command_gets_input_arguments_and_token_and_its_normal_exit_kills_nothing()
    {
        site.Script("job", """
            echo "$LUTRA_FENCING_TOKEN"; printf '[%s]' "$@"; cat; yes | head -1; echo ready
            mkfifo go; (timeout --foreground 200 cat go >>log) >/dev/null 2>&1 &
            exit 42
            """);
        var before = await node.Client.PutAsync("revision", "");
        var run = site.Start("env LUTRA_FENCING_TOKEN=0 lutra lock plain -- job 'a $b' '' --help -- --ttl=");
        await run.WriteAsync("input\n");
        run.EndInput();
        Assert.Equal($"{before.Revision.Next.Value}\n[a $b][][--help][--][--ttl=]input\ny\nready", await EndsAsync(run, 42));
        Assert.Null(await node.Client.Elections.LeaderAsync("plain"));
        await site.RunAsync("echo survived >go");
        await Poll.UntilAsync(() => site.Log is ["survived"]);
    }

    [Fact]
    public async Task A_waiter_learns_the_holder_is_listed_and_starts_nothing_after_a_signal()
    {
        await using var held = await node.Client.Elections.CampaignAsync("busy", "ann");
        var waiter = site.Start("lutra lock busy --value bob -- stubborn");
        await SaysAsync(waiter, "held by ann");
        Assert.Contains("held by ann", await site.RunAsync("lutra lock busy --wait 0 -- stubborn", 75), StringComparison.Ordinal);
        await site.RunAsync("lutra lock busy --wait 100ms -- stubborn", 75);
        Assert.Matches($"^holder\tann\t{held.FencingToken}\t\\d+\nwaiter\tbob\t\\d+\t\\d+$", await site.RunAsync("lutra lock busy --show"));
        waiter.Terminate();
        await EndsAsync(waiter, 143);
        await held.DisposeAsync();
        Assert.Null(await node.Client.Elections.LeaderAsync("busy"));
        Assert.Empty(site.Log);
    }

    [Fact]
    public async Task Signals_are_forwarded_and_the_lock_is_released_after_the_whole_group()
    {
        site.Script("child", "trap 'lutra lock signals --show | cut -f1 >>log; exit' TERM; sleep 300 & echo started >>log; wait");
        site.Script("job", "trap 'echo hup >>log' HUP; trap 'exit 9' TERM; child & until wait; do :; done");
        var run = site.Start("lutra lock signals --ttl 1h -- job");
        await site.LogsAsync(run, "started");
        Signal(run, "HUP");
        await site.LogsAsync(run, "hup");
        run.Terminate();
        await EndsAsync(run, 9);
        Assert.Equal(["started", "hup", "holder"], site.Log);
    }

    [Theory]
    [InlineData("KILL", 137)]
    [InlineData("STOP", 76)]
    public async Task The_job_of_a_killed_or_stopped_wrapper_ends_before_the_next_one(string signal, int code)
    {
        var first = site.Start($"lutra lock {signal} --ttl 15 -- alone stubborn");
        await site.LogsAsync(first, "started");
        Signal(first, signal);
        await site.RunAsync($"lutra lock {signal} -- alone true");
        Assert.Equal(["started", "term"], site.Log);
        if (signal == "STOP")
            first.Continue();
        await EndsAsync(first, code);
    }

    [Fact]
    public async Task A_wrapper_that_is_killed_while_it_starts_the_job_takes_it_along()
    {
        // The delay keeps the wrapper from learning the job's process id.
        Tools.Require("strace");
        const string Calls = "clone,clone3";
        var slowed = $"strace -f --seccomp-bpf -o /dev/null -e trace={Calls} -e inject={Calls}:delay_exit=100000";
        await site.RunAsync($"{slowed} lutra lock early --ttl 1h -- sh -c 'kill -9 $PPID; exec sleep 300'", 137);
    }

    [Fact]
    public async Task A_revocation_ends_even_a_nested_job_without_waiting_for_a_renewal()
    {
        await node.Client.PutAsync("nested/A", "1");
        var run = site.Start("lutra lock revoked --ttl 1h -- lutra run --prefix nested --grace 1h -- stubborn");
        await site.LogsAsync(run, "started");
        await node.Client.RevokeLeaseAsync((await node.Client.Elections.LeaderAsync("revoked"))!.Lease);
        Assert.Contains("it was revoked", await EndsAsync(run, 76), StringComparison.Ordinal);
        Assert.Equal(["started", "term"], site.Log);
    }

    [Fact]
    public async Task A_cooldown_lets_one_of_several_machines_run()
    {
        site.Script("cron", "lutra lock cron --cooldown 1h -- echo ran >>log; echo $? >>log");
        await site.RunAsync("sh -c 'cron & cron & wait; cron'");
        Assert.Equal(["0", "75", "75", "ran"], site.Log.Order(StringComparer.Ordinal));
        var mark = await node.Client.GetAsync("cron.cooldown");
        Assert.Equal(3600, (await node.Client.LeaseAsync(mark!.Lease)).GrantedTtlSeconds);
    }

    [Fact]
    public async Task The_command_reads_the_terminal_and_obeys_job_control()
    {
        Tools.Require("script");
        site.Script("job", "while read -r line </dev/tty; do echo \"got $line\" >>log; done");
        var terminal = site.Start("env HISTFILE= script -qc 'bash --norc --noediting -i' /dev/null");

        // In the pipeline, the job gets the terminal only when it reads.
        foreach (var (round, pipe) in new[] { (1, ""), (2, "| cat") })
        {
            await terminal.WriteAsync($"sh -c 'lutra lock terminal --ttl 1h -- job {pipe}; echo continued >>log'\na{round}\n");
            await site.LogsAsync(terminal, $"got a{round}");
            await terminal.WriteAsync("\x1a");
            await terminal.UntilAsync(() => terminal.Output.Split("Stopped").Length > round);
            await terminal.WriteAsync($"fg\nb{round}\n");
            await site.LogsAsync(terminal, $"got b{round}");
            await terminal.WriteAsync("\x03");
            await Poll.UntilAsync(async () => await node.Client.Elections.LeaderAsync("terminal") is null);
            await terminal.WriteAsync($"echo {round}:$? >>log\n");
            await site.LogsAsync(terminal, $"{round}:130");
        }

        Assert.DoesNotContain("continued", site.Log);
    }
}
