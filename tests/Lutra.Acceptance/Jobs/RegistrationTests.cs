using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class RegistrationTests(JobNode node) : IClassFixture<JobNode>, IDisposable
{
    private readonly JobSite site = new() { Endpoints = node.Address };

    public void Dispose() => site.Dispose();

    [Fact]
    public async Task A_program_is_registered_while_its_check_succeeds()
    {
        site.Script("check", "echo checked >>log; [ -e hang ] && exec sleep 300; [ -e healthy ]");
        var run = site.Start("lutra run --register health/a=x=1 --register health/b=2 --check check -- cat");
        await run.UntilAsync(() => site.Log.Length >= 2);
        Assert.Null(await node.Client.GetAsync("health/a"));
        foreach (var (sickness, cure) in ((string, string)[])[("rm healthy", "touch healthy"), ("touch hang", "rm hang")])
        {
            await site.RunAsync("touch healthy");
            await HasAsync(run, "health/a", "x=1");
            await HasAsync(run, "health/b", "2");
            await site.RunAsync(sickness);
            await HasAsync(run, "health/a", null);
            await site.RunAsync(cure);
        }

        await HasAsync(run, "health/a", "x=1");
        await node.Client.DeleteAsync("health/a");
        await HasAsync(run, "health/a", "x=1");
        run.EndInput();
        await EndsAsync(run, 0);
        Assert.Empty(await node.Client.ListAsync("health/").ToListAsync());
    }

    [Theory]
    [InlineData("plain", "", true)]
    [InlineData("graceful", "--graceful", true)]
    [InlineData("restart", "--restart", false)]
    [InlineData("rollout", "--restart --rollout turns --min-serving 0 --check true", false)]
    public async Task A_program_leaves_before_it_is_stopped_or_restarted(string name, string options, bool stops)
    {
        var key = $"leaving/{name}";
        await node.Client.PutAsync($"{name}/V", "old");
        site.Script("web", $"trap 'lutra get {key}; echo \"stopped $?\" >>log; exit' TERM; echo $V >>log; sleep 300 & wait");
        var run = site.Start($"lutra run --prefix {name} --register {key}=1 --deregister-delay 1 --grace 2m {options} -- web");
        await site.LogsAsync(run, "old");
        await HasAsync(run, key, "1");
        if (stops)
            run.Terminate();
        else
            await node.Client.PutAsync($"{name}/V", "new");
        await Poll.UntilAsync(() => site.Log.Length >= 2, () => run.Output);
        Assert.Equal("stopped 3", site.Log[1]);
        if (stops)
            return;
        await site.LogsAsync(run, "new");
        await HasAsync(run, key, "1");
    }

    [Fact]
    public async Task A_program_serves_during_the_delay_unless_a_second_signal_comes()
    {
        site.Script("web", "while read -r line; do echo $line >>log; done");
        var run = site.Start("lutra run --register delayed=1 --deregister-delay 1h -- web");
        await HasAsync(run, "delayed", "1");
        run.Terminate();
        await HasAsync(run, "delayed", null);
        await run.WriteAsync("served\n");
        await site.LogsAsync(run, "served");
        run.Terminate();
        await EndsAsync(run, 143);
    }

    [Fact]
    public async Task A_program_that_leaves_spares_the_key_of_its_successor()
    {
        var old = site.Start("lutra run --register shared=old -- cat");
        await HasAsync(old, "shared", "old");
        await HasAsync(site.Start("lutra run --register shared=new -- cat"), "shared", "new");
        old.EndInput();
        await EndsAsync(old, 0);
        Assert.Equal(2, (await node.Client.GetAsync("shared"))?.Version);
    }

    [Fact]
    public async Task An_outage_keeps_a_program_neither_from_starting_nor_from_stopping()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        cluster.Kill(0);
        var run = site.Start($"lutra run --endpoints {cluster.Endpoints} --timeout 1h --register a=1 -- sh -c 'echo up >>log; exec cat'");
        await site.LogsAsync(run, "up");
        cluster.Start(0);
        await cluster.UntilAsync(async () => await cluster.Client.GetAsync("a") is not null);
        cluster.Process(0).Pause();
        run.Terminate();
        Assert.Contains("left to expire", await EndsAsync(run, 143), StringComparison.Ordinal);
    }

    private Task HasAsync(LutraProcess run, string key, string? value) =>
        Poll.UntilAsync(async () => (await node.Client.GetAsync(key))?.Text() == value, () => run.Output);
}
