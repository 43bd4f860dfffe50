using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class RunAndWatchTests(JobNode node) : IClassFixture<JobNode>, IDisposable
{
    private readonly JobSite site = new() { Endpoints = node.Address };

    public void Dispose() => site.Dispose();

    [Fact]
    public async Task Prefixes_are_layered_below_the_environment_and_choose_no_code()
    {
        await node.Client.Transaction().Then(
            Do.Put("base/A", "base"), Do.Put("base/B", "base"), Do.Put("shop/B", "$(id) 'ü'"), Do.Put("shop/Mail/Host", "smtp"),
            Do.Put("shop/OWN", "stored"), Do.Put("shop/PATH", "/stored"), Do.Put("shop/LD_PRELOAD", "stored"), Do.Put("shop2/C", "stored"))
            .RunAsync();
        var output = await site.RunAsync("env OWN=mine lutra run --prefix base --prefix shop -- env >log");
        Assert.Empty(((string[])["A=base", "B=$(id) 'ü'", "Mail__Host=smtp", "OWN=mine"]).Except(site.Log));
        Assert.Empty(site.Log.Where(line => line.EndsWith("stored", StringComparison.Ordinal)).ToArray());
        Assert.Contains("LD_PRELOAD is ignored", output, StringComparison.Ordinal);
        Assert.Equal("stored", await site.RunAsync("env OWN=mine lutra run --prefix shop --only OWN -- sh -c 'echo $OWN$B'"));
        await site.RunAsync("lutra run --prefix shop --prefix typo -- true", 3);
    }

    [Fact]
    public async Task A_program_is_restarted_only_with_usable_settings_and_never_overlaps()
    {
        await node.Client.PutAsync("app/V", "1");
        site.Script("job", "trap '' TERM; echo $V >>log; [ $V = 2 ] && exit 7; sleep 300 & wait");
        var run = site.Start("lutra run --prefix app/ --restart --grace 100ms -- alone job");
        await site.LogsAsync(run, "1");
        await node.Client.PutAsync("app/V", "a\0b");
        await SaysAsync(run, "overwritten with binary data");
        await node.Client.PutAsync("app/Logo", "\0");
        await SaysAsync(run, "is left out: 'app/Logo'");
        await node.Client.PutAsync("app/V", new string('x', 200_000));
        await SaysAsync(run, "128 KiB");
        await node.Client.DeleteAsync("app/V");
        await SaysAsync(run, "has no keys");
        Assert.DoesNotContain("Restarting", run.Output, StringComparison.Ordinal);
        await node.Client.PutAsync("app/V", "2");
        await EndsAsync(run, 7);
        Assert.Equal(["1", "2"], site.Log);
    }

    [Fact]
    public async Task Changes_during_a_run_cause_one_more_run_with_the_newest_state()
    {
        await site.RunAsync("mkfifo go");
        var watch = site.Start("lutra watch --prefix web -- alone sh -c 'cat >>log; cat go'");
        await site.LogsAsync(watch, "{}");
        for (var number = 1; number <= 20; number++)
            await node.Client.PutAsync("web/a/b", $"{number}");
        await site.RunAsync("true >go");
        await watch.UntilAsync(() => site.Log.Length > 1);
        watch.Terminate();
        await EndsAsync(watch, 143);
        Assert.Equal(["{}", """{"a":{"b":"20"}}"""], site.Log);
    }

    [Fact]
    public async Task A_failed_command_is_repeated_and_need_not_read_its_input()
    {
        await node.Client.PutAsync("large", new string('x', 1_000_000));
        site.Script("job", "mkdir tried 2>/dev/null && exit 1; echo $LUTRA_WATCH_COUNT $(wc -c) >>log");
        var watch = site.Start("lutra watch large -- job");
        await site.LogsAsync(watch, "1 1000000");
        await node.Client.DeleteAsync("large");
        await site.LogsAsync(watch, "0 0");
        Assert.Equal(2, site.Log.Length);
    }

    [Fact]
    public async Task A_single_word_after_two_dashes_is_still_a_key()
    {
        var put = await node.Client.PutAsync("-key", "value");
        await SaysAsync(site.Start($"lutra watch --revision {put.Revision.Value} -- -key"), "PUT\t-key\tvalue");
    }
}
