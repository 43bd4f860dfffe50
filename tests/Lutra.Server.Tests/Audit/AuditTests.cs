using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Calls;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Audit;

/// <summary>What requests leave in the two logs. The access log covers <c>shop/</c>, which <c>alice</c> may read.</summary>
public sealed partial class AuditTests : IAsyncLifetime
{
    private const string Secret = "hunter2";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-audit-").FullName;
    private readonly ConcurrentQueue<string> log = new();
    private LutraNode node = null!;
    private LutraServer server = null!;
    private int linesRead;

    private string LogFile => Path.Combine(folder, "access.log");

    public async ValueTask InitializeAsync()
    {
        var options = new LutraNodeOptions { InMemory = true, BcryptCost = 4, AccessLog = LogFile, AccessLogPrefixes = ["shop/"] };
        node = await LutraNode.StartAsync(
            options with { RequestTimeoutMillis = 120_000 }, happened => log.Enqueue(Port().Replace(happened.Message, ":PORT")));
        AuthChange[] changes =
        [
            new AddRole("r"), new GrantPermission("r", new Permission(PermissionKind.Read, KeyRange.Prefix("shop/"u8.ToArray()))),
            new AddUser("alice", Secret), new GrantRole("alice", "r"), new AddUser("root", Secret), new GrantRole("root", "root"),
            new EnableAuth(),
        ];
        foreach (var change in changes)
            await node.Users.ChangeAsync(change);
        server = await LutraServer.StartAsync(node, new() { Address = "127.0.0.1:0", Logging = NullLoggerFactory.Instance });
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        await node.DisposeAsync();
        var written = string.Concat(log) + await File.ReadAllTextAsync(LogFile);
        Directory.Delete(folder, recursive: true);
        Assert.DoesNotContain(Secret, written, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_requests_that_reach_a_chosen_prefix_have_a_line()
    {
        await SendAsync("root", "PUT /key/shop", $"{{'value':'{Secret}'}}");
        await SendAsync("root", "GET /keys?from=a&to=shop/");
        await SendAsync("root", "GET /keys?from=shop0");
        await SendAsync("root", "GET /status");
        await SendAsync("root", "PUT /key/shop/a%0A", $"{{'value':'{Secret}'}}");
        Assert.Equal(@"root password PUT /key/{key} [{'op':'put','key':'shop/a\n'}] ok 3", await NextAsync());
        await SendAsync("alice", "GET /key/shop/%FF");
        Assert.Equal("alice password GET /key/{key} [{'op':'read','key_base64':'c2hvcC//'}] key_not_found 3", await NextAsync());
        await SendAsync("alice", "DELETE /keys?prefix=s");
        Assert.Equal("alice password DELETE /keys [{'op':'delete','key':'s','end':'t'}] denied", await NextAsync());
        await SendAsync("root", "POST /txn", "{'then':[{'put':{'key':'a','value':''}}],'else':[{'put':{'key':'shop/b','value':''}}]}");
        Assert.Equal("root password POST /txn [{'op':'put','key':'shop/b','else':true}] ok true 4", await NextAsync());
    }

    [Fact]
    public async Task A_watch_has_a_line_when_it_begins_and_when_it_loses_its_permission()
    {
        using var client = new GrpcClient(server.Address.ToString());
        using var stream = await client.OpenAsync("/etcdserverpb.Watch/Watch", ("token", await node.Users.LoginAsync("alice", Secret)));
        await stream.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes("shop/a") } });
        Assert.Equal("alice token /etcdserverpb.Watch/Watch [{'op':'watch','key':'shop/a'}] ok 1", await NextAsync());
        await node.Users.ChangeAsync(new RevokeRole("alice", "r"));
        Assert.Equal("alice token /etcdserverpb.Watch/Watch [{'op':'watch','key':'shop/a'}] denied 1", await NextAsync());

        await node.Users.ChangeAsync(new GrantRole("alice", "r"));
        var watching = SendAsync("alice", "GET /watch?key=shop/a");
        Assert.Equal("alice password GET /watch [{'op':'watch','key':'shop/a'}] ok 1", await NextAsync());
        await node.Users.ChangeAsync(new RevokeRole("alice", "r"));
        Assert.Equal("alice password GET /watch [{'op':'watch','key':'shop/a'}] denied 1", await NextAsync());
        await watching;
    }

    [Fact]
    public async Task Administrative_actions_are_logged_with_their_caller()
    {
        await SendAsync("alice", "PUT /users/root/roles/r");
        await SendAsync("root", "PUT /users/alice/roles/root");
        await SendAsync("alice", "POST /users", $@"{{'name':'a\'\n\u001b','password':'{Secret}'}}");
        await SendAsync("alice", "GET /snapshot");
        await SendAsync("alice", "POST /members", "{'address':'127.0.0.1:1'}");
        await LoggedAsync();
        const string Alice = """Audit: user "alice" (password) from 127.0.0.1:PORT""";
        Assert.Equal(
            [
                "Audit: user \"root\" (password) from 127.0.0.1:PORT: grant role \"root\" to user \"alice\"",
                $"{Alice}: add user \"a\\x22\\x0a\\x1b\"", $"{Alice}: download a snapshot", $"{Alice}: add member at \"127.0.0.1:PORT\"",
            ],
            log.Where(line => line.StartsWith("Audit: user", StringComparison.Ordinal)));
        Assert.Contains("Audit: this process: grant Read on prefix \"shop/\" to role \"r\"", log);
        await Poll.UntilAsync(() => log.Any(line => line.Contains("at 127.0.0.1:PORT (learner)", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_applied_file_logs_its_differences_once()
    {
        foreach (var query in (string[])["?dry_run", "", ""])
            Assert.Equal(200, (await SendAsync("root", $"PUT /auth/accounts{query}", "{'roles':[{'name':'ops'}]}")).Status);
        await LoggedAsync();
        Assert.Matches("user \"root\".*role.*ops", Assert.Single(log, line => line.Contains("apply:", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_caller_that_does_not_wait_for_its_change_is_logged_too()
    {
        var path = new RequestPath(node.Lifecycle, node.Clients.Embedded, Caller.Inside, null, waitsForStart: false);
        await Assert.ThrowsAsync<TaskCanceledException>(async () => await path.AuditAsync(["act"], ValueTask.FromCanceled<int>(new(true))));
        await LoggedAsync();
        Assert.Contains("Audit: this process: act (outcome unknown)", log);
    }

    [Fact]
    public async Task A_failed_login_is_in_both_logs()
    {
        await SendAsync("eve", "GET /key/a");
        Assert.Equal("eve password GET /key/{key} login_failed", await NextAsync());
        await SendAsync($"eyJ.{Secret}.x", "GET /key/a");
        Assert.Equal("eyJ… password GET /key/{key} login_failed", await NextAsync());
        await SendAsync("eve", "POST /v3/auth/authenticate", $"{{'name':'mallory','password':'{Secret}'}}");
        Assert.Equal("mallory password /etcdserverpb.Auth/Authenticate login_failed", await NextAsync());
        await LoggedAsync();
        Assert.Contains("refused user \"mallory\" (password) from 127.0.0.1: login_failed", string.Concat(log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_login_of_a_workload_has_its_own_name_whatever_it_claims()
    {
        await using var issuer = await Auth.Workloads.FakeIssuer.StartAsync(TimeProvider.System);
        await SendAsync("root", "PUT /auth/accounts", $"{{'issuers':[{{'name':'ci','url':'{issuer.Url}','audience':'lutra'}}]}}");
        await NextAsync();
        await SendAsync("", "POST /auth/login", $"{{'name':'root','password':'{issuer.Token()}'}}");
        Assert.Equal("ci:web workload_token POST /auth/login ok", await NextAsync());
    }

    [Fact]
    public async Task Lost_lines_are_reported_and_the_store_continues()
    {
        Assert.DoesNotContain("access_log", (await SendAsync("root", "GET /doctor")).Text, StringComparison.Ordinal);
        File.Delete(LogFile);
        Directory.CreateDirectory(LogFile);
        Assert.Equal(200, (await SendAsync("root", "GET /keys")).Status);
        await Poll.UntilAsync(() => log.Any(line => line.Contains("dropped lines", StringComparison.Ordinal)));
        Assert.Contains("lutra_access_log_dropped_total 1\n", (await SendAsync("root", "GET /metrics")).Text, StringComparison.Ordinal);
        await Poll.UntilAsync(async () => (await SendAsync("root", "GET /doctor")).Text.Contains("access_log", StringComparison.Ordinal));
        Directory.Delete(LogFile);
        await SendAsync("root", "GET /keys");
        Assert.Equal("1", await NextAsync());
        Assert.StartsWith("root password GET /keys", await NextAsync(), StringComparison.Ordinal);
    }

    [GeneratedRegex(@":\d+")]
    private static partial Regex Port();

    private Task<Answer> SendAsync(string user, string line, string body = "") => RawHttp.SendAsync(
        server.Address.Port, line.Split(' ')[0], line.Split(' ')[1],
        $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{Secret}"))}\r\n",
        Encoding.UTF8.GetBytes(body.Replace('\'', '"')));

    /// <summary>Waits until the sink has all earlier lines, however busy the machine is.</summary>
    private Task LoggedAsync()
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Lifecycle.LogQueue.Add(reached.SetResult);
        return reached.Task;
    }

    /// <summary>The values of the next line of the access log, except those that vary.</summary>
    private async Task<string> NextAsync()
    {
        await Poll.UntilAsync(() => File.Exists(LogFile) && File.ReadAllText(LogFile).AsSpan().Count('\n') > linesRead);
        var fields = JsonNode.Parse(File.ReadLines(LogFile).ElementAt(linesRead++))!.AsObject();
        return string.Join(' ', fields.Where(field => field.Key is not ("time" or "address" or "reason"))
            .Select(field => field.Value is JsonArray list ? list.ToJsonString().Replace('"', '\'') : $"{field.Value}"));
    }
}
