using System.Text;
using System.Text.Json;
using Lutra.Node.Admission;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Server.Doctor;
using Lutra.Server.Tests.Auth;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Doctor;

/// <summary>Who uses the space and who causes the load.</summary>
public sealed class UsageTests(AuthNode node) : IClassFixture<AuthNode>
{
    [Fact]
    public async Task A_user_sees_the_sizes_of_only_what_it_may_read()
    {
        await node.Node.PutAsync("m/a:1", "one");
        await node.Node.PutAsync("m/a:1", "two");
        await node.Node.PutAsync("secret/1", "three");

        var all = UsageReply.Read(await GetAsync("root", "/usage"));
        Assert.Contains(all.Entries, entry => entry is { Name: "secret/", Folder: true, Keys: 1 });
        var own = UsageReply.Read(await GetAsync("reader", "/usage"));
        Assert.Equal(Assert.Single(own.Entries) with { Name = null, Folder = null }, own.Total);
        Assert.Equal(("m/", "m/", true, false), (own.Entries[0].Name, own.Largest[0].Name![..2], own.Restricted, all.Restricted));

        var key = Assert.Single(UsageReply.Read(await GetAsync("reader", "/usage?prefix=m/a:")).Entries);
        Assert.Equal(("m/a:1", false, 1, false), (key.Name, key.Folder, key.Keys, key.Estimated));
        Assert.True(key.HistoryBytes > key.LiveBytes);
        await GetAsync("reader", "/usage?prefix=secret/", status: 403);
        await GetAsync("root", "/usage?limit=0", status: 400);
    }

    [Fact]
    public async Task A_quota_is_shown_with_its_folder_to_those_who_may_read_it()
    {
        await node.Node.PutAsync("limited/1", "value");
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", await node.LoginAsync("root")) } };
        using var body = new StringContent("""{"quotas":[{"prefix":"limited/","bytes":1000}]}""", Encoding.UTF8, "application/json");
        (await http.PutAsync($"http://127.0.0.1:{node.Served.Server.Address.Port}/auth/accounts", body)).EnsureSuccessStatusCode();

        await Poll.UntilAsync(async () => await QuotasAsync("root", "") is [{ Prefix: "limited/", Bytes: 1000, UsedBytes: > 0 }]);
        Assert.Single(await QuotasAsync("root", "limited/deep/"));
        Assert.Empty(await QuotasAsync("root", "m/"));
        Assert.Empty(await QuotasAsync("reader", ""));

        async Task<UsageQuota[]> QuotasAsync(string user, string prefix) =>
            UsageReply.Read(await GetAsync(user, $"/usage?prefix={prefix}")).Quotas;
    }

    [Fact]
    public async Task Watches_and_their_events_outweigh_a_reader_and_other_users_do_not_see_them()
    {
        var token = ("token", await node.LoginAsync("both"));
        using (var stream = await node.Client.OpenAsync("/etcdserverpb.Watch/Watch", token))
        {
            var create = new V3.WatchCreateRequest { Key = EtcdNode.Bytes("m/k8s/"), RangeEnd = EtcdNode.End("m/k8s/") };
            for (var watch = 0; watch < 50; watch++)
                await stream.SendAsync(new V3.WatchRequest { CreateRequest = create });
            await Poll.UntilAsync(async () => (await ClientAsync("both"))?.Watches == 50);
            for (var change = 0; change < 20; change++)
                await node.Node.PutAsync("m/k8s/order", "value");
            for (var read = 0; read < 200; read++)
                await GetAsync("reader", "/key/m/k8s/order");
            await Poll.UntilAsync(async () => (await ClientAsync("both"))?.Events == 1000);

            var (watcher, reader) = ((await ClientAsync("both"))!, (await ClientAsync("reader"))!);
            Assert.Equal(("Watch/Watch", "m/k8s/", 50), (watcher.Request, watcher.Prefix, watcher.Requests));
            Assert.InRange(reader.Kinds.Single(kind => kind.Request == "GET /key/{key}").Cost, 200, watcher.Cost - 1);
            Assert.InRange(watcher.SentBytes, 20_000, 200_000);
            Assert.True(reader is { Requests: >= 200, Millis: > 0, SentBytes: > 200 * 50 });
            Assert.Contains("(user both): 50 requests", $"{await GetAsync("root", "/doctor/cluster")}", StringComparison.Ordinal);
            Assert.Equal("reader", Assert.Single(ClientsReply.Read(await GetAsync("reader", "/clients")).Clients).User);
            Assert.DoesNotContain("both", $"{await GetAsync("reader", "/doctor/cluster")}", StringComparison.Ordinal);
        }

        await Poll.UntilAsync(async () => (await ClientAsync("both"))?.Watches == 0);
    }

    [Fact]
    public async Task Unauthenticated_requests_count_once_and_give_no_names()
    {
        await node.LoginAsync("root");
        var (before, key) = ((await ClientAsync(null))!.Failed, EtcdNode.Bytes("claimed/a"));
        await node.TryAsync("expired.1", "/etcdserverpb.KV/Range", new V3.RangeRequest { Key = key });
        await node.TryAsync(null, "/etcdserverpb.KV/claimed", new V3.RangeRequest());
        await node.TryAsync(null, "/etcdserverpb.Auth/Authenticate", new V3.AuthenticateRequest { Name = "claimed", Password = "x" });
        await GetAsync("claimed", "/key/claimed/a", status: 401);
        await GetAsync("claimed", "/claimed", status: 404);
        using var http = new HttpClient();
        foreach (var json in (string[])["{}", "{"])
        {
            using var body = new StringContent(json);
            using var response = await http.PostAsync($"http://{node.Served.Address}/v3/kv/range", body);
        }

        Assert.Equal(before + 7, (await ClientAsync(null))!.Failed);
        using var stream = await node.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await stream.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = key } });
        await Poll.UntilAsync(async () => (await ClientAsync(null))!.LastError == "user_required");
        Assert.DoesNotContain(node.Node.Clients.Report(), one => $"{one.Load.Kind}".Contains("claimed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Denied_requests_are_failures_of_their_user_and_missing_keys_are_not()
    {
        var token = await AddReaderAsync("curious");
        await GetAsync("curious", "/key/m/missing", status: 404);
        Assert.True(await ClientAsync("curious") is { Requests: 1, Failed: 0, LastError: null });
        await node.TryAsync(token, "/etcdserverpb.KV/Put", new V3.PutRequest { Key = EtcdNode.Bytes("m/a") });
        await GetAsync("curious", "/key/secret", status: 403);
        await GetAsync("curious", "/auth/accounts", status: 403);
        Assert.True(await ClientAsync("curious") is { Requests: 4, Failed: 3, LastError: "denied" });
    }

    [Fact]
    public async Task Watches_from_old_revisions_pay_for_their_scan()
    {
        var (token, from) = (await AddReaderAsync("late"), node.Node.Revision.Value + 1);
        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => node.Node.PutAsync("m/busy", "value").AsTask()));
        using var stream = await node.Client.OpenAsync("/etcdserverpb.Watch/Watch", ("token", token));
        await stream.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes("m/quiet"), StartRevision = from } });
        await Poll.UntilAsync(async () => (await ClientAsync("late"))?.Scanned == 50);

        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", token) } };
        await using var events = await http.GetStreamAsync($"http://{node.Served.Address}/watch?key=m/busy&revision={from}");
        await Poll.UntilAsync(async () => (await ClientAsync("late"))!.Events == 50);
        await node.Node.PutAsync("m/busy", "live");
        await Poll.UntilAsync(async () => (await ClientAsync("late"))!.Events == 51);
        Assert.Equal(100, (await ClientAsync("late"))!.Scanned);
    }

    [Fact]
    public async Task Leases_count_for_their_client_until_they_end()
    {
        var token = await node.LoginAsync("writer");
        for (var lease = 1; lease <= 5; lease++)
            await node.TryAsync(token, "/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { ID = lease, TTL = 3600 });
        Assert.Equal(5, (await ClientAsync("writer"))!.Leases);
        await node.Node.RevokeLeaseAsync(2);
        await Poll.UntilAsync(async () => (await ClientAsync("writer"))!.Leases == 4);
    }

    [Fact]
    public async Task Leases_that_the_node_grants_for_locks_count_for_their_client()
    {
        await node.ChangeAsync(new AddUser("locker", AuthNode.Password));
        await node.ChangeAsync(new GrantRole("locker", "root"));
        var token = await node.LoginAsync("locker");
        var held = await RawHttp.SendAsync(
            node.Served.Server.Address.Port, "POST", "/locks/held/rest?ttl=3600", $"Authorization: Bearer {token}\r\n");
        Assert.Equal((200, 1), (held.Status, (await ClientAsync("locker"))!.Leases));
        await node.TryAsync(token, "/v3lockpb.Lock/Lock", new V3.LockRequest { Name = EtcdNode.Bytes("held/lock") });
        await node.TryAsync(token, "/v3electionpb.Election/Campaign", new V3.CampaignRequest { Name = EtcdNode.Bytes("held/election") });
        Assert.Equal(3, (await ClientAsync("locker"))!.Leases);
    }

    [Fact]
    public void Many_leases_are_counted_in_bounded_memory()
    {
        var leases = new GrantedLeases();
        for (var lease = 0; lease < 100_000; lease++)
            leases.Add(lease);
        Assert.InRange(leases.Sample().Length, 200, 512);
        leases.Forget([.. leases.Sample().Where(lease => lease < 50_000)]);
        Assert.InRange(leases.Count, 40_000, 60_000);
    }

    [Fact]
    public void A_client_is_summed_over_nodes_and_members_without_figures_are_named()
    {
        MemberReport[] reports =
        [
            new() { Name = "1", ClientUses = [new("app", "app:1", "ann", "KV/Put", "a/", Cost: 5), new("app", "app:2", "bob", Cost: 8)] },
            new() { Name = "2", ClientUses = [new("app", "app:3", "ann", "KV/Range", "b/", Cost: 6)] },
        ];
        ReportedMember[] members = [.. reports.Select(report => Member(report.Name, report)), Member("4", null)];
        var cluster = new ClusterView(reports[0], members, OptionNames.Embedded);

        var reply = ClusterClients.ReplyOf(cluster, onlyUser: null);
        Assert.Equal(
            [("ann", "app", 11, "b/", 2), ("bob", "app:2", 8, "", 1)],
            reply.Clients.Select(client => (client.User, client.Address, (int)client.Cost, client.Prefix, client.Nodes.Length)));
        Assert.Matches("node 4.*not reachable.$", Assert.Single(reply.Gaps));

        static ReportedMember Member(string name, MemberReport? report) =>
            new(new ClusterMember(name, name, "", "", IsLearner: false, HasStarted: true, IsLeader: false), report);
    }

    [Theory]
    [InlineData("/k8s/orders/17", "/k8s/orders/")]
    [InlineData("/registry/pods/default/web", "/registry/pods/")]
    [InlineData("user:17:name", "user:")]
    [InlineData("teams/team1/a", "teams/team1/")]
    [InlineData("tenants/5f1c9a2e/a", "tenants/")]
    [InlineData("jobs/report", "jobs/")]
    [InlineData("config", "config")]
    [InlineData("key123456", "")]
    [InlineData("\0", "")]
    public void Requests_are_counted_by_their_first_folders(string key, string prefix) =>
        Assert.Equal(prefix, LoadKind.PrefixOf(Encoding.UTF8.GetBytes(key), likely: ""));

    private async Task<string> AddReaderAsync(string user)
    {
        await node.ChangeAsync(new AddUser(user, AuthNode.Password));
        await node.ChangeAsync(new GrantRole(user, "reading"));
        return await node.LoginAsync(user);
    }

    private async Task<ClusterClient?> ClientAsync(string? user) =>
        ClientsReply.Read(await GetAsync("root", "/clients")).Clients.SingleOrDefault(one => one.User == user && one.Address != "in-process");

    private async Task<JsonElement> GetAsync(string user, string path, int status = 200)
    {
        var headers = $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{AuthNode.Password}"))}\r\n";
        var response = await RawHttp.SendAsync(node.Served.Server.Address.Port, "GET", path, headers);
        Assert.Equal(status, response.Status);
        return JsonElement.Parse(response.Text);
    }
}
