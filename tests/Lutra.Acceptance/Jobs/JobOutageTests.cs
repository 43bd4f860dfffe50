using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class JobOutageTests
{
    [Fact]
    public async Task A_failed_leader_ends_only_the_locked_job_that_knows_no_other_node()
    {
        await using var cluster = await RealCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var (failing, other) = (cluster.Address(leader), cluster.ClientOf((leader + 1) % 3));
        using var site = new JobSite { Endpoints = string.Join(',', Enumerable.Range(leader, 3).Select(at => cluster.Address(at % 3))) };
        await other.PutAsync("app/V", "old");
        var program = site.Start($"lutra run -s {failing} --prefix app --restart -- sh -c 'echo run $V; exec cat'");
        var watch = site.Start($"lutra watch -s {failing} app/V -- sh -c 'echo watch $(cat)'");
        await SaysAsync(program, "run old");
        await SaysAsync(watch, "watch old");
        var steady = site.Start("lutra lock steady --ttl 15 -- sh -c 'echo running; exec cat'");
        await SaysAsync(steady, "running");
        var cutOff = site.Start($"lutra lock cut -s {failing} --ttl 10 -- alone stubborn");
        await site.LogsAsync(cutOff, "started");
        var waiter = site.Start($"lutra lock steady -s {failing} --ttl 6 -- true");
        await SaysAsync(waiter, "Waiting");

        cluster.Process(leader).Pause();
        await site.RunAsync("lutra lock cut -- alone true");
        Assert.Contains("not renewed in time", await EndsAsync(cutOff, 76), StringComparison.Ordinal);
        Assert.Equal(["started", "term"], site.Log);
        await program.WriteAsync("still there\n");
        await SaysAsync(program, "still there");

        await other.PutAsync("app/V", "new");
        await other.CompactAsync((await other.PutAsync("later", "")).Revision);

        // The watch must find the node with the compaction applied.
        watch.Pause();
        cluster.Start(leader);
        await cluster.ReadyAsync(leader);
        watch.Continue();
        await SaysAsync(program, "run new");
        await SaysAsync(watch, "watch new");
        steady.EndInput();
        await EndsAsync(steady, 0);
        await EndsAsync(waiter, 0);
    }
}
