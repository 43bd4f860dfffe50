using System.Net;
using Google.Protobuf;
using Lutra.Keyspace.Model;
using Lutra.Server.Tests.Auth.Workloads;
using Lutra.Server.Tests.Etcd;
using Lutra.Server.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Auth;

/// <summary>A restarted node shows nothing from its tables, which are older than its log, before it has caught up.</summary>
public sealed class RestartTests : IDisposable
{
    private const string Range = "/etcdserverpb.KV/Range";

    private static readonly V3.RangeRequest Read = new() { Key = ByteString.CopyFromUtf8("m"), Serializable = true };

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-restart-tests-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task K06_a_restarted_node_does_not_admit_by_outdated_users()
    {
        await using var first = new ServedNode();
        await using var second = new ServedNode();
        string[] peers = [$"1={first.Address}", $"2={second.Address}"];
        await first.StartAsync(folder, "1", peers);
        await second.StartAsync(folder, "2", peers);
        await first.Node.WaitUntilReadyAsync();
        await SurelyAsync(() => first.Node.PutAsync("m", "secret").AsTask());
        foreach (var change in new AuthChange[] { new AddUser("root", null), new GrantRole("root", "root"), new EnableAuth() })
            await SurelyAsync(() => first.Node.Users.ChangeAsync(change).AsTask());

        // As after a crash, it does not know whether the end of its log was committed, which enables authentication.
        await second.Node.StopAsync();
        await first.Node.StopAsync();
        File.Delete(Path.Combine(folder, "1", "log", "committed"));
        await first.StartAsync(folder, "1", peers, requestTimeoutMillis: 200);
        await OpenedAsync(first);
        using var client = new GrpcClient(first.Address);
        Assert.False(first.Node.Auth.IsEnabled);
        Assert.Equal(14, (await client.TryAsync(Range, Read)).Status);
        Assert.Equal("etcdserver: no leader", (await client.TryAsync(Range, Read, ("hasleader", "true"))).Message);
        Assert.True(first.Node.TimeWithoutLeader >= TimeSpan.FromMilliseconds(first.Node.Options.ElectionTimeoutMillis));
        Assert.Equal(14, (await client.TryAsync("/etcdserverpb.Maintenance/Status", new V3.StatusRequest())).Status);
        Assert.Equal(14, (await client.TryAsync("/etcdserverpb.Maintenance/Snapshot", new V3.SnapshotRequest())).Status);
        var watch = new V3.WatchRequest { CreateRequest = new() { Key = Read.Key } };
        Assert.Equal(14, (await client.TryAsync("/etcdserverpb.Watch/Watch", watch)).Status);
        foreach (var path in new[] { "/key/m?consistency=local", "/keys?consistency=local", "/status", "/watch?prefix=m&from=1" })
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.Http.GetAsync(path)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await client.Http.GetAsync("/livez")).StatusCode);
        Assert.False(first.Node.HasCaughtUp);

        await second.StartAsync(folder, "2", peers);
        await first.Node.WaitUntilReadyAsync();
        Assert.True(first.Node.HasCaughtUp);
        GrpcEnd end;
        do
        {
            end = await client.TryAsync(Range, Read);
        }
        while (end.Status == 14);
        Assert.Equal((3, "etcdserver: user name is empty"), (end.Status, end.Message));
    }

    [Fact]
    public async Task The_login_of_a_workload_waits_until_a_restarted_node_knows_its_issuer()
    {
        await using var issuer = await FakeIssuer.StartAsync(TimeProvider.System);
        await using var first = new ServedNode();
        await using var second = new ServedNode();
        string[] peers = [$"1={first.Address}", $"2={second.Address}"];
        await first.StartAsync(folder, "1", peers);
        await second.StartAsync(folder, "2", peers);
        await first.Node.WaitUntilReadyAsync();
        foreach (var change in new AuthChange[] { new AddUser("root", null), new GrantRole("root", "root"), new EnableAuth() })
            await SurelyAsync(() => first.Node.Users.ChangeAsync(change).AsTask());
        var trusted = new Issuer("ci", new(issuer.Url, "lutra"), [new(BindingKind.Subject, "web", ["root"])]);
        await SurelyAsync(() =>
            first.Node.Host.Users.ReplaceAsync(new(first.Node.Auth.Revision, [], [], [("ci", trusted)]), Caller.Inside, default).AsTask());
        await second.Node.StopAsync();
        await first.Node.StopAsync();

        File.Delete(Path.Combine(folder, "1", "log", "committed"));
        await first.StartAsync(folder, "1", peers);
        await OpenedAsync(first);
        Assert.Empty(first.Node.Auth.Issuers);
        using var client = new GrpcClient(first.Address);
        var request = new V3.AuthenticateRequest { Name = "any", Password = issuer.Token() };
        var login = LoginAsync();
        await Poll.UntilAsync(() => first.Node.TimeWithoutLeader.TotalMilliseconds >= first.Node.Options.ElectionTimeoutMillis);
        await second.StartAsync(folder, "2", peers);
        while ((await login).Status == 14)
            login = LoginAsync();
        Assert.Equal(0, (await login).Status);

        Task<GrpcEnd> LoginAsync() => client.TryAsync("/etcdserverpb.Auth/Authenticate", request);
    }

    [Fact]
    public async Task A_restarted_node_does_not_serve_older_data_than_before()
    {
        await using var node = new ServedNode();
        await node.StartAsync(folder);
        await node.Node.WaitUntilReadyAsync();
        await node.Node.PutAsync("m", "secret");
        using var client = new GrpcClient(node.Address);
        for (var times = 0; times < 3; times++)
        {
            await node.Node.StopAsync();
            await node.StartAsync(folder);
            await OpenedAsync(node);
            Assert.Equal(1, (await client.CallAsync<V3.RangeResponse>(Range, Read)).Count);
        }
    }

    [Fact]
    public async Task Without_a_majority_a_restarted_node_knows_its_keys_and_users()
    {
        await using var first = new ServedNode();
        await using var second = new ServedNode();
        string[] peers = [$"1={first.Address}", $"2={second.Address}"];
        await first.StartAsync(folder, "1", peers);
        await second.StartAsync(folder, "2", peers);
        await first.Node.WaitUntilReadyAsync();
        await SurelyAsync(() => first.Node.PutAsync("m", "secret").AsTask());
        foreach (var change in new AuthChange[] { new AddUser("root", "password"), new GrantRole("root", "root"), new EnableAuth() })
            await SurelyAsync(() => first.Node.Users.ChangeAsync(change).AsTask());
        await second.Node.StopAsync();
        await first.Node.StopAsync();

        await first.StartAsync(folder, "1", peers);
        Assert.NotNull(await first.Node.GetAsync("m", new ReadOptions(Consistency.Local)));
        using var client = new GrpcClient(first.Address);
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.Http.GetAsync("/key/m?consistency=local")).StatusCode);
        client.Http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("root:password"u8));
        Assert.Contains("secret", await client.Http.GetStringAsync("/key/m?consistency=local"), StringComparison.Ordinal);
        Assert.Contains("secret", await client.Http.GetStringAsync("/snapshot?consistency=local"), StringComparison.Ordinal);

        client.Http.DefaultRequestHeaders.Authorization = null;
        await Poll.UntilAsync(() => first.Node.TimeWithoutLeader.TotalMilliseconds >= 5 * first.Node.Options.ElectionTimeoutMillis);
        const string Login = "/etcdserverpb.Auth/Authenticate";
        Assert.Equal(3, (await client.TryAsync(Login, new V3.AuthenticateRequest { Name = "root", Password = "wrong" })).Status);
        var login = await client.CallAsync<V3.AuthenticateResponse>(
            Login, new V3.AuthenticateRequest { Name = "root", Password = "password" });
        Assert.Equal(0, (await client.TryAsync(Range, Read, ("token", login.Token))).Status);
    }

    [Fact]
    public async Task Replaying_the_log_keeps_a_valid_token_and_revives_no_expired_one()
    {
        var options = new LutraNodeOptions { Directory = folder, BcryptCost = 4, RequestTimeoutMillis = 120_000 };
        string token;
        await using (var node = await LutraNode.StartAsync(options))
        {
            foreach (var change in new AuthChange[] { new AddUser("root", "password"), new GrantRole("root", "root"), new EnableAuth() })
                await node.Users.ChangeAsync(change);
            token = await node.Users.LoginAsync("root", "password");
        }

        var twoSecondsOld = Task.Delay(TimeSpan.FromSeconds(2));
        Assert.Equal("root", await UserAfterRestartAsync(ttlSeconds: 3600));
        await twoSecondsOld;
        Assert.Null(await UserAfterRestartAsync(ttlSeconds: 2));

        async Task<string?> UserAfterRestartAsync(int ttlSeconds)
        {
            await using var node = await LutraNode.StartAsync(options with { TokenTtlSeconds = ttlSeconds });
            await node.WaitUntilReadyAsync();
            return await node.UserOfTokenAsync(token);
        }
    }

    // A node answers nobody before it has opened its folder.
    private static Task OpenedAsync(ServedNode node) => Poll.UntilAsync(() => node.Node.Standing is not null);

    // A slow machine may change its leader meanwhile, so requests with an unknown outcome are repeated.
    private static async Task SurelyAsync(Func<Task> write)
    {
        while (true)
        {
            try
            {
                await write();
                return;
            }
            catch (LutraException again) when (again.Error is LutraError.OutcomeUnknown or LutraError.Unavailable)
            {
            }
            catch (LutraException done) when (done.Error == LutraError.UserExists)
            {
                return;
            }
        }
    }
}
