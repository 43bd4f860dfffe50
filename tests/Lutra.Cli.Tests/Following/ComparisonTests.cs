using Lutra.Node.Model.Options;
using Lutra.Standby;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Cli.Tests.Following;

public sealed class ComparisonTests
{
    [Fact]
    public async Task Keys_that_were_compacted_meanwhile_are_not_said_to_differ()
    {
        await using var served = await ServedNode.StartAsync();
        var compared = (await served.Node.PutAsync("a", "1")).Revision;
        await served.Node.CompactAsync((await served.Node.PutAsync("a", "2")).Revision);
        var settings = new FollowSettings(
            [new Uri($"http://{served.Address}")], Tls: null, User: null, TimeSpan.FromHours(1), OptionNames.Serve);
        using var member = new SourceMember(settings.Endpoints[0], settings);
        var context = new FollowContext(served.Node, settings, new FollowStatus(), _ => { });
        var refused = await Assert.ThrowsAsync<LutraException>(
            () => SourceComparer.ExplainAsync(context, member, compared.Value, hash: 0, TestContext.Current.CancellationToken));
        Assert.Equal(LutraError.Compacted, refused.Error);
    }

    [Fact]
    public void Attempts_back_off_until_one_succeeds()
    {
        var backoff = new SourceBackoff(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(30));
        List<double> delays = [];
        for (var attempt = 0; attempt < 5; backoff.Grow(), attempt++)
            delays.Add(backoff.Delay.TotalSeconds);
        Assert.Equal([0, 5, 10, 20, 30], delays);
        backoff.Reset();
        Assert.Equal(TimeSpan.Zero, backoff.Delay);
    }

    [Theory]
    [InlineData("3.4.23", true)]
    [InlineData("3.5.30", true)]
    [InlineData("3.6.0-rc.1", false)]
    [InlineData("3.10.0", false)]
    public void The_status_names_the_alarms_and_the_release(string version, bool dropsAuth)
    {
        var status = new V3.StatusResponse
        {
            Version = version,
            Errors = { "memberID:5 alarm:NOSPACE ", $"memberID:{ulong.MaxValue} alarm:CORRUPT ", "alarm:CORRUPT " },
        };
        Assert.Equal([ulong.MaxValue, 0], SourceStatus.CorruptAlarms(status));
        Assert.Equal(dropsAuth, SourceStatus.AlarmsDropAuth(status));
    }
}
