using System.Text.Json;
using Lutra.Server.Rest.Health;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Rest;

public sealed class ClusterTests
{
    [Fact]
    public async Task Status_has_every_field_and_alias()
    {
        await using var server = await RunningServer.StartAsync();
        var status = (await server.SendAsync("GET", "/status")).Json;
        Assert.Equal(1, status.GetProperty("node_id").GetInt32());
        Assert.Equal("1", status.GetProperty("name").GetString());
        var own = await server.Store.StatusAsync();
        Assert.Equal(own.Node, status.GetProperty("id").GetString());
        Assert.Equal("Leader", status.GetProperty("state").GetString());
        Assert.Equal("leader", status.GetProperty("role").GetString());
        Assert.True(status.GetProperty("isLeader").GetBoolean());
        Assert.Equal(own.Term, status.GetProperty("term").GetUInt64());
        Assert.Equal(1, status.GetProperty("leader_id").GetInt32());
        Assert.Equal("http://localhost:2379", status.GetProperty("leader").GetProperty("client_url").GetString());
        foreach (var name in new[] { "commit_index", "applied_index", "revision", "members", "version", "health", "cluster", "last_index" })
            Assert.True(status.TryGetProperty(name, out _), name);
    }

    [Fact]
    public async Task A_waiting_node_names_the_missing_peers_and_is_not_healthy()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-waiting-");
        var (own, absent) = ($"127.0.0.1:{LoopbackPorts.Next()}", $"127.0.0.1:{LoopbackPorts.Next()}");
        var options = new LutraNodeOptions { Label = "otter", Directory = folder.FullName, Address = own, Peers = [own, absent] };
        await using (var server = await RunningServer.StartAsync(await LutraNode.StartAsync(options)))
        {
            await Poll.UntilAsync(async () => (await server.SendAsync("GET", "/status")).Text.Contains(absent, StringComparison.Ordinal));
            var status = (await server.SendAsync("GET", "/status")).Json;
            Assert.Equal("otter", status.GetProperty("node_id").GetString());
            Assert.Equal("Waiting", status.GetProperty("state").GetString());
            Assert.Equal(JsonValueKind.Null, status.GetProperty("leader_id").ValueKind);
            Assert.Equal(JsonValueKind.Null, status.GetProperty("leader").ValueKind);
            Assert.Contains(absent, status.GetProperty("waiting").ToString(), StringComparison.Ordinal);
            Assert.Equal("not_decided", (await server.SendAsync("GET", "/version")).Json.GetProperty("etcdcluster").GetString());
            Assert.Equal((503, """{"health":"false","reason":"RAFT NO LEADER"}"""), await HealthAsync(server, ""));
        }

        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Members_are_listed()
    {
        await using var server = await RunningServer.StartAsync();
        var list = (await server.SendAsync("GET", "/members")).Json;
        var own = await server.Store.MembersAsync();
        Assert.Equal(own.Cluster, list.GetProperty("cluster").GetString());
        Assert.Equal(
            $$"""{"id":"{{own.Members[0].Id}}","node_id":1,"name":"1","peer_address":"localhost:2379","client_address":"localhost:2379","""
            + """ "is_learner":false,"has_started":true,"is_leader":true}""".TrimStart(),
            list.GetProperty("members")[0].GetRawText());
    }

    [Fact]
    public async Task The_version_has_etcds_shape()
    {
        await using var server = await RunningServer.StartAsync();
        Assert.Equal(
            $$"""{"etcdserver":"3.6.14","etcdcluster":"3.6.0","storage":"3.6.0","lutra":"{{LutraVersion.Text}}"}""",
            (await server.SendAsync("GET", "/version")).Text);
    }

    [Fact]
    public async Task Health_has_etcds_shape_and_reasons()
    {
        await using var server = await RunningServer.StartAsync();
        Assert.Equal((200, """{"health":"true","reason":""}"""), await HealthAsync(server, ""));

        await server.Store.ChangeAlarmAsync(new Alarm(5, AlarmKind.NoSpace), raises: true);
        Assert.Equal((503, """{"health":"false","reason":"ALARM NOSPACE"}"""), await HealthAsync(server, ""));
        Assert.Equal(200, (await HealthAsync(server, "?exclude=NOSPACE")).Status);

        await server.Store.StopAsync();
        Assert.Equal(503, (await HealthAsync(server, "?exclude=NOSPACE")).Status);
    }

    [Fact]
    public async Task A_hanging_health_check_fails_in_time()
    {
        var hanging = new ReadinessCheck("door", _ => new(new TaskCompletionSource<string?>().Task));
        await using var server = await RunningServer.StartAsync(options =>
            options with { Rest = options.Rest with { HealthTimeout = TimeSpan.FromMilliseconds(50), ReadinessChecks = [hanging] } });
        var ready = await server.SendAsync("GET", "/readyz");
        Assert.Equal(503, ready.Status);
        Assert.Contains("[-]door failed: timed out after 0.05 seconds", ready.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/livez", 200, "ok\n")]
    [InlineData("/readyz", 200, "ok\n")]
    [InlineData("/livez?verbose", 200, "[+]serializable_read ok\nok\n")]
    [InlineData("/readyz?verbose", 200, "[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\n[+]log_sync ok\n[+]door ok\nok\n")]
    [InlineData("/readyz/non_learner", 200, "ok\n")]
    [InlineData("/readyz/door?verbose", 200, "[+]door ok\nok\n")]
    [InlineData("/readyz?verbose&exclude=door&exclude=data_corruption&exclude=roof", 200, "[+]data_corruption excluded: ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\n[+]log_sync ok\n[+]door excluded: ok\nwarn: there is no check roof to exclude\nok\n")]
    public async Task Probes_answer_like_etcds(string target, int status, string text)
    {
        await using var server = await WithDoorCheck(() => null);
        var answer = await server.SendAsync("GET", target);
        Assert.Equal((status, text), (answer.Status, answer.Text));
    }

    [Theory]
    [InlineData("/readyz", 503, "[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\n[+]log_sync ok\n[-]door failed: it is shut\nreadyz check failed\n")]
    [InlineData("/readyz?exclude=door", 200, "ok\n")]
    [InlineData("/readyz/door", 503, "[-]door failed: it is shut\nreadyz check failed\n")]
    [InlineData("/readyz/serializable_read", 200, "ok\n")]
    [InlineData("/livez", 200, "ok\n")]
    public async Task Probes_name_the_failing_check(string target, int status, string text)
    {
        await using var server = await WithDoorCheck(() => "it is shut");
        var answer = await server.SendAsync("GET", target);
        Assert.Equal((status, text), (answer.Status, answer.Text));
    }

    [Theory]
    [InlineData("/status", 400)]
    [InlineData("/version", 400)]
    [InlineData("/health", 200)]
    [InlineData("/livez", 200)]
    [InlineData("/readyz", 200)]
    public async Task Cluster_routes_refuse_other_methods_and_only_probes_ignore_unknown_parameters(string target, int status)
    {
        await using var server = await RunningServer.StartAsync();
        foreach (var method in new[] { "POST", "PUT", "DELETE", "PATCH" })
        {
            var answer = await server.SendAsync(method, target);
            Assert.Equal((405, "GET, HEAD"), (answer.Status, answer.Headers["Allow"]));
        }

        Assert.Equal(200, (await server.SendAsync("HEAD", target)).Status);
        Assert.Equal(status, (await server.SendAsync("GET", $"{target}?colour=blue")).Status);
        Assert.Equal(404, (await server.SendAsync("GET", $"{target}/nothing")).Status);
    }

    private static async Task<(int Status, string Text)> HealthAsync(RunningServer server, string query)
    {
        var answer = await server.SendAsync("GET", $"/health{query}");
        return (answer.Status, answer.Text);
    }

    private static Task<RunningServer> WithDoorCheck(Func<string?> fault) => RunningServer.StartAsync(
        options => options with { Rest = options.Rest with { ReadinessChecks = [new ReadinessCheck("door", _ => ValueTask.FromResult(fault()))] } });
}
