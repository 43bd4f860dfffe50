using System.Text;
using Lutra.Node.Admission;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Server.Doctor;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Server.Tests.Doctor;

public sealed class FleetTests
{
    private readonly FakeTimeProvider time = new();
    private readonly ClientAccounts accounts;

    public FleetTests() => accounts = new(new(), time);

    [Theory]
    [CheckTier]
    [InlineData("shop", 100, "100 hosts (user shop): 300")]
    [InlineData(null, 100, "100 hosts: 300")]
    [InlineData("shop", 3000, "at least 3,000 hosts (user shop): 9,000")]
    [InlineData(null, 3000, "at least 3,000 hosts: 9,000")]
    [InlineData("shop", 9000, "at least 8,191 hosts (user shop): 27,000")]
    [InlineData(null, 9000, "at least 8,191 hosts: 27,000")]
    public void A_fleet_of_any_size_is_one_top_client(string? user, int hosts, string expected)
    {
        Send("bystander", user is null ? null : "pay", "Put", 150);
        for (var host = 0; host < hosts; host++)
            Send($"host{host}", user, "Range", 3);

        Assert.Collection(
            ClusterClients.Top([Report()]),
            fleet => Assert.StartsWith($"Range of prefix 'cfg/' from {expected} requests", fleet, StringComparison.Ordinal),
            other => Assert.StartsWith("Put of prefix 'cfg/' from bystander:1", other, StringComparison.Ordinal));
        Assert.InRange(Report().ClientUses!.Length, 100, 600);
        Assert.Single(Reply(Report()).Fleets!);
        Assert.Empty(Reply(Report(), onlyUser: "pay").Fleets!);
    }

    [Theory]
    [InlineData("svc/web-#/state", "Range of prefix 'svc/'")]
    [InlineData("v1/node#/state", "Range of prefix 'v1/'")]
    [InlineData("heartbeat-#", "Range")]
    public void Replicas_with_numbered_keys_are_one_fleet(string key, string kind)
    {
        for (var host = 0; host < 150; host++)
            Send($"host{host}", user: null, "Range", 3, key.Replace("#", $"{host}", StringComparison.Ordinal));
        Assert.StartsWith($"{kind} from 150 hosts", Assert.Single(ClusterClients.Top([Report()])), StringComparison.Ordinal);
    }

    [Fact]
    public void A_fleet_does_not_hide_its_one_heavy_host()
    {
        for (var host = 0; host < 10; host++)
            Send($"host{host}", "shop", "Range", host == 7 ? 500 : 5);
        Assert.Contains("10 hosts, mostly host7", Assert.Single(ClusterClients.Top([Report(), Report()])), StringComparison.Ordinal);
    }

    [Fact]
    public void Idle_connections_count_for_their_user_until_they_close()
    {
        var leaked = Enumerable.Range(0, 200).Select(_ => Send("app", "shop", "Range", 1)).ToList();
        accounts.Open("peer:1").IsClientConnection = false;
        for (var interval = 0; interval < 4; interval++)
        {
            time.Advance(TimeSpan.FromSeconds(30));
            Assert.Matches("user shop.*200 connections", Assert.Single(ClusterClients.Top([Report()])));
        }

        leaked.ForEach(connection => connection.Dispose());
        Assert.Empty(Reply(Report()).Clients);
    }

    private static ClientsReply Reply(MemberReport report, string? onlyUser = null)
    {
        var member = new ClusterMember("1", "1", "", "", IsLearner: false, HasStarted: true, IsLeader: false);
        return ClusterClients.ReplyOf(new ClusterView(report, [new(member, report)], OptionNames.Embedded), onlyUser);
    }

    private ClientAccount Send(string host, string? user, string request, int times, string key = "cfg/a")
    {
        var client = accounts.Open($"{host}:1");
        for (var sent = 0; sent < times; sent++)
            client.Count(request, user, Encoding.UTF8.GetBytes(key));
        return client;
    }

    private MemberReport Report()
    {
        var report = new MemberReport { Name = "1" };
        HeaviestClients.AddTo(report, accounts.Report());
        return MemberReportJson.Read(MemberReportJson.Write(report));
    }
}
