using Lutra.Acceptance.Etcd;
using static Lutra.Acceptance.Jobs.JobSite;

namespace Lutra.Acceptance.Jobs;

public sealed class JobsWithEtcdTests
{
    [Fact]
    public async Task The_commands_work_against_etcd_and_take_turns_with_etcdctl()
    {
        await using var etcd = await RealEtcd.StartInstalledAsync();
        using var site = new JobSite { Endpoints = etcd.Address(0) };
        await etcd.Etcdctl.PrintAsync("put", "app/V", "old");
        var first = site.Start("lutra lock turn --cooldown 1h -- lutra run --prefix app -- alone sh -c 'echo $V >>log; cat'");
        await site.LogsAsync(first, "old");
        var second = site.Start($"etcdctl --endpoints {etcd.Address(0)} lock turn -- alone sh -c 'sleep 0.3; echo etcdctl >>log'");
        await Poll.UntilAsync(async () => (await site.RunAsync("lutra lock turn --show")).Contains("waiter", StringComparison.Ordinal));
        var third = site.Start("lutra lock turn -- lutra watch app/V -- alone sh -c 'echo watch $(cat) >>log'");
        await SaysAsync(third, "Waiting");
        first.EndInput();
        await EndsAsync(second, 0);
        await site.LogsAsync(third, "watch old");
        await etcd.Etcdctl.PrintAsync("put", "app/V", "new");
        await site.LogsAsync(third, "watch new");
        Assert.Equal(["old", "etcdctl", "watch old", "watch new"], site.Log);
    }
}
