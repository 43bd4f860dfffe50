using System.Text;
using Lutra.Node.Admission;
using Lutra.Node.Model.Options;
using Lutra.Server.Logging;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Server.Tests.Doctor;

public sealed class HeaviestClientTests(EtcdNode node) : IClassFixture<EtcdNode>, ILogger
{
    private readonly FakeTimeProvider time = new();
    private readonly List<string> log = [];

    [Fact]
    public async Task Reports_name_the_heaviest_client_but_only_to_root()
    {
        await Task.WhenAll(Enumerable.Range(0, 200).Select(number => node.PutAsync($"/registry/pods/default/{number}", "x")));
        using var light = node.Served.Node.Clients.Open("app:1");
        light.Count("Range", null, "jobs/"u8);
        (await light.TurnAsync(CancellationToken.None)).Dispose();
        light.CountThrottled();
        Assert.Matches(
            @"throttled 1 request .*Affected: Range of prefix 'jobs/' from app:1: 1 request in the last minute, 1 scan slice, 0 B held, 1 throttled\. "
            + @"Other heavy clients: KV/Put of prefix '/registry/pods/' from 127\.0\.0\.1:\d+: 200 requests",
            await GetAsync("/doctor"));
        Assert.Matches("Top client 1.{0,20}KV/Put", await GetAsync("/doctor/cluster"));
        Assert.Contains("""{rank="1",host="127.0.0.1",request="/etcdserverpb.KV/Put",prefix="/registry/pods/"}""", await GetAsync("/metrics"), StringComparison.Ordinal);

        foreach (var change in (AuthChange[])[new AddUser("root", "secret"), new AddUser("guest", "secret"), new GrantRole("root", "root"), new EnableAuth()])
            await node.Served.Node.Users.ChangeAsync(change);
        Assert.Contains("registry", await GetAsync("/doctor", "root"), StringComparison.Ordinal);
        Assert.DoesNotContain("registry", await GetAsync("/doctor/cluster", "guest") + await GetAsync("/metrics"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_request_that_was_not_admitted_counts_for_its_method_and_host()
    {
        var accounts = new ClientAccounts(new(), time);
        foreach (var client in (ClientAccount[])[accounts.Open("app:1"), accounts.Open("app:2")])
        {
            client.Count("Range", null, "key"u8);
            client.LatestRequest = "Put";
            client.CountRefused();
        }

        var refused = Assert.Single(accounts.Report(), client => client.Load[LoadCount.Throttled] > 0);
        Assert.Equal(("Put", "app", 2), (refused.Load.Kind.Request, refused.Load.Address, refused.Connections));
    }

    [Fact]
    public void The_table_is_bounded_and_forgets_idle_clients()
    {
        var accounts = new ClientAccounts(new(), time);
        for (var number = 0; number < 10_000; number++)
        {
            using var client = accounts.Open($"host{number}:1");
            client.Count("Put", $"user{number}", "key"u8);
        }

        Assert.InRange(accounts.Report().Count, 9000, 9217);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(10_000, accounts.Report().Sum(client => client.Load[LoadCount.Requests]));
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Empty(accounts.Report());
    }

    [Fact]
    public void A_new_client_has_its_own_sum_when_many_hosts_have_filled_the_table()
    {
        var accounts = new ClientAccounts(new(), time);
        for (var number = 0; number < 2100; number++)
            accounts.Open($"host{number / 3}:1").Count($"Request{number % 3}", "shop", "shop/a/x"u8);
        var leaking = accounts.Open("late:1");
        for (var lease = 1; lease <= 300; lease++)
            leaking.Count("LeaseGrant", "pay", []).Leases.Add(lease);

        var heaviest = accounts.Report()[0].Load;
        Assert.Equal(("late:1", "pay", 300), (heaviest.Address, heaviest.Kind.User, heaviest.Leases.Count));
    }

    [Fact]
    public void A_client_with_many_prefixes_leaves_room_for_others_and_regains_its_own()
    {
        var accounts = new ClientAccounts(new(), time);
        var wide = accounts.Open("wide:1");
        for (var number = 0; number < 1500; number++)
            wide.Count("Watch", null, Encoding.UTF8.GetBytes($"shop/{(char)('a' + (number / 100))}{number % 100}/config"));
        Assert.Equal((129, 1500), (accounts.Report().Count, accounts.Report().Sum(client => client.Load[LoadCount.Requests])));
        Assert.Equal("pay/tx/", accounts.Open("other:1").Count("Put", null, "pay/tx/1"u8).Kind.Prefix);

        for (var interval = 0; interval < 2; interval++)
        {
            time.Advance(TimeSpan.FromSeconds(30));
            accounts.Report();
        }

        Assert.Equal("shop/new/", wide.Count("Watch", null, "shop/new/config"u8).Kind.Prefix);
    }

    [Fact]
    public void The_slowest_request_of_ten_seconds_is_logged()
    {
        var (slow, client) = (new SlowRequestLog(this, time, new()), new ClientAccounts(new(), time).Open("app:7"));
        var keys = new RequestedKeys(KeyRange.Prefix("jobs/17"u8.ToArray()));
        foreach (var seconds in (double[])[0.5, 2, 5, 3, 4])
        {
            var began = slow.Begin();
            time.Advance(TimeSpan.FromSeconds(seconds));
            slow.End(began, client, client.Count("GET /keys", "a\nb", "jobs/17"u8), keys, requestBytes: 10, responseBytes: 2048);
        }

        Assert.Single(log);
        slow.Stop();
        const string Request = "Slow request: GET /keys of prefix 'jobs/17' from app:7 (user a\\x0ab) took";
        const string End = "more took over 1 s. Its request had 10 B, and its response 2 KiB.";
        Assert.Equal(
            [$"{Request} 5 s. It was the slowest of the last 10 s; 2 {End}",
                $"{Request} 4 s. It was the slowest of the last 10 s; 0 {End}"],
            log);
    }

    [Fact]
    public async Task The_threshold_of_the_slow_log_is_an_option()
    {
        var values = OptionValues.Empty.With(OptionTable.SlowRequestThreshold, TimeSpan.FromMilliseconds(20));
        await using var impatient = LutraNode.Create(new LutraNodeOptions { Values = values, InMemory = true });
        var (slow, client) = (new SlowRequestLog(this, time, impatient.Options), impatient.Clients.Open("app:7"));
        var began = slow.Begin();
        time.Advance(TimeSpan.FromMilliseconds(30));
        slow.End(began, client, client.Count("Range", null, []), new(new KeyRange("a"u8.ToArray(), "f"u8.ToArray())), 0, 0);
        slow.Stop();
        Assert.Matches("Range of the keys from 'a' to 'f' from app:7 took 30 ms.* over 20 ms", Assert.Single(log));
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        log.Add(formatter(state, exception));

    private async Task<string> GetAsync(string path, string? user = null)
    {
        var headers = user is null ? "" : $"Authorization: Basic {Convert.ToBase64String(Encoding.ASCII.GetBytes($"{user}:secret"))}\r\n";
        var response = await RawHttp.SendAsync(node.Served.Server.Address.Port, "GET", path, headers);
        Assert.Equal(200, response.Status);
        return response.Text;
    }
}
