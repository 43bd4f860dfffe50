using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class GracefulStopTests(JobNode node) : IClassFixture<JobNode>, IDisposable
{
    private readonly JobSite site = new() { Endpoints = node.Address };

    public void Dispose() => site.Dispose();

    [Theory]
    [InlineData("lock direct --graceful --grace 1h", "TERM")]
    [InlineData("run --prefix app --graceful --grace 1h", "TERM")]
    [InlineData("run --prefix app --graceful --grace 1h", "KILL")]
    [InlineData("run --prefix app --graceful --grace 1h --restart", null)]
    [InlineData("lock outer -- lutra run --prefix app --graceful --grace 1h", "TERM")]
    public async Task Gunicorn_finishes_a_request_that_needs_a_child_process(string wrapper, string? signal)
    {
        Tools.Require("gunicorn");
        Tools.Require("curl");
        await node.Client.PutAsync("app/V", "old");
        site.Script("app.py", """
            import subprocess
            def application(environ, respond):
                code = subprocess.call("echo busy >>log; until [ -e go ]; do sleep 0.05; done", shell=True)
                respond("200 OK", [])
                return [b"task ended with %d" % code]
            """);
        var server = site.Start($"lutra {wrapper} -- sh -c 'exec gunicorn --bind unix:socket app'");
        await SaysAsync(server, "Booting worker");
        var request = site.Start("curl -sS --noproxy '*' --unix-socket socket http://localhost/");
        await site.LogsAsync(server, "busy");
        if (signal is null)
            await node.Client.PutAsync("app/V", "new");
        else
            Signal(server, signal);
        await Poll.UntilAsync(() => server.Output.Contains("Handling signal: term", StringComparison.Ordinal));
        await site.RunAsync("touch go");
        Assert.Equal("task ended with 0", await EndsAsync(request, 0));
    }

    [Theory]
    [InlineData("stubborn", 137)]
    [InlineData("sh -c 'stubborn; true'", 143)]
    [InlineData("lutra lock inner --graceful --grace 1h -- stubborn", 137)]
    public async Task What_outlasts_the_grace_is_killed_before_the_lock_is_released(string command, int code)
    {
        var run = site.Start($"lutra lock grace --ttl 1h --graceful --grace 3 -- alone {command}");
        await site.LogsAsync(run, "started");
        var next = site.Start("lutra lock grace -- alone true");
        await SaysAsync(next, "Waiting");
        run.Terminate();
        await EndsAsync(run, code);
        await EndsAsync(next, 0);
        Assert.Equal(["started", "term"], site.Log);
    }

    [Fact]
    public async Task Draining_may_outlast_the_time_to_live_but_not_the_lock()
    {
        site.Script("job", "trap 'sleep 7; echo draining >>log' TERM; stubborn & until wait; do :; done");
        var run = site.Start("lutra lock long --ttl 6 --graceful --grace 1h -- job");
        await site.LogsAsync(run, "started");
        run.Terminate();
        await site.LogsAsync(run, "draining");
        await node.Client.RevokeLeaseAsync((await node.Client.Elections.LeaderAsync("long"))!.Lease);
        await EndsAsync(run, 76);
        Assert.Equal(["started", "draining", "term"], site.Log);
    }

    [Theory]
    [InlineData("TERM")]
    [InlineData("KILL")]
    public async Task A_step_under_timeout_ends_with_the_job_and_a_daemon_does_not(string signal)
    {
        site.Script("daemon", "echo daemon >>log; timeout 200 cat go >>log");
        site.Script("job", "mkfifo go; setsid daemon >/dev/null 2>&1 & timeout 200 alone stubborn; true");
        var run = site.Start($"lutra lock step{signal} --ttl 15 -- job");
        await site.LogsAsync(run, "started");
        await site.LogsAsync(run, "daemon");
        Signal(run, signal);
        await site.RunAsync($"lutra lock step{signal} -- alone true");
        Assert.DoesNotContain("overlap", site.Log);
        Assert.Contains("term", site.Log);
        await site.RunAsync("echo survived >go");
        await Poll.UntilAsync(() => site.Log.Contains("survived"));
    }
}
