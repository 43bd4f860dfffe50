using System.Net;
using Lutra.Client;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Api;
using Lutra.Node.Model;
using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Auth;

/// <summary>Calls that are open while their caller loses access, and writes of callers who have none.</summary>
public sealed class EndingAccessTests(AuthNode auth) : IClassFixture<AuthNode>
{
    private const string Denied = "etcdserver: permission denied";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    // The name of a user, of its role, and of the prefix that it may use.
    private readonly string name = auth.Name().Replace('/', '-') + "u";

    private WatchOperation OwnKeys => new(KeyRange.Prefix(EtcdNode.Bytes(name).Memory));

    [Theory]
    [InlineData(LutraTransport.Grpc, "role", LutraError.Denied)]
    [InlineData(LutraTransport.Rest, "permission", LutraError.Denied)]
    [InlineData(LutraTransport.Grpc, "user", LutraError.Denied)]
    [InlineData(LutraTransport.Rest, "password", LutraError.LoginFailed)]
    [InlineData(LutraTransport.Grpc, "password", LutraError.LoginFailed)]
    public async Task An_idle_watch_ends_with_the_reason(LutraTransport transport, string lost, LutraError expected)
    {
        await using var client = await ConnectAsync(transport);
        var next = await WatchAsync(client);
        await auth.ChangeAsync(lost switch
        {
            "role" => new RevokeRole(name, name),
            "permission" => new RevokePermission(name, OwnKeys.Range),
            "user" => new DeleteUser(name),
            _ => new SetPassword(name, "another"),
        });
        Assert.Equal(expected, await ErrorAsync(next));
    }

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task A_client_with_a_password_keeps_watching_when_authentication_is_enabled(LutraTransport transport)
    {
        await auth.ChangeAsync(new DisableAuth());
        await using var client = await ConnectAsync(transport);
        var (named, anonymous) = (await WatchAsync(client), await WatchAsync(auth.Node.As(Caller.Nobody)));
        await auth.ChangeAsync(new EnableAuth());
        var written = await auth.Node.PutAsync(name, "secret");
        Assert.Equal(written.Revision, (await named).Revision);
        Assert.Equal(LutraError.UserRequired, await ErrorAsync(anonymous));
    }

    [Fact]
    public async Task A_write_in_the_same_batch_as_the_revocation_is_not_delivered()
    {
        await AddUserAsync();
        for (var round = 0; round < 20; round++)
        {
            var next = await WatchAsync(As(default));
            var put = new Keyspace.Commands.WriteCommand(new PutOperation(OwnKeys.Range.From, "secret"u8.ToArray()));
            await auth.Node.Host.Writes.WritePair(new RevokeRoleCommand(name, name), put, default, Caller.Inside).Second;
            Assert.Equal(LutraError.Denied, await ErrorAsync(next));
            await auth.ChangeAsync(new GrantRole(name, name));
        }
    }

    [Fact]
    public async Task A_watch_outlasts_other_users_and_its_login_but_not_the_token_of_an_issuer()
    {
        await AddUserAsync();
        var expires = DateTimeOffset.UtcNow.AddMilliseconds(300);
        var login = await WatchAsync(As(new(CredentialKind.Token, expires)));
        Assert.Equal(LutraError.InvalidToken, await ErrorAsync(WatchAsync(As(new(CredentialKind.WorkloadToken, expires))).Unwrap()));
        await auth.ChangeAsync(new AddUser($"{name}-other", null));
        Assert.Equal((await auth.Node.PutAsync(name, "1")).Revision, (await login).Revision);
    }

    [Theory]
    [InlineData("binding", LutraError.Denied)]
    [InlineData("issuer", LutraError.Denied)]
    [InlineData("audience", LutraError.InvalidToken)]
    public async Task The_watch_of_a_workload_ends_with_what_admitted_it(string lost, LutraError expected)
    {
        await AddUserAsync();
        var issuer = new Issuer(name, new("https://127.0.0.1", "lutra", KeysFile: "/none"), [new(BindingKind.Group, "web", [name])]);
        await StoreAsync(issuer);
        var workload = auth.Node.CreateCaller(Caller.External(name, "pod", ["web"])!.Value, null, new(CredentialKind.WorkloadToken));
        var next = await WatchAsync(workload);
        await StoreAsync(issuer with { Settings = issuer.Settings with { }, Bindings = [new(BindingKind.Subject, "pod", [name])] });
        Assert.Equal((await auth.Node.PutAsync(name, "1")).Revision, (await next).Revision);

        next = await WatchAsync(workload);
        await StoreAsync(lost switch
        {
            "binding" => issuer with { Bindings = [] },
            "audience" => issuer with { Settings = issuer.Settings with { Audience = "other" } },
            _ => null,
        });
        Assert.Equal(expected, await ErrorAsync(next));

        ValueTask<OperationResult> StoreAsync(Issuer? stored) =>
            auth.Node.Host.Users.ReplaceAsync(new(auth.Node.Auth.Revision, [], [], [(name, stored)]), Caller.Inside, default);
    }

    [Fact]
    public async Task A_stream_loses_only_the_denied_watch_and_ends_retryably_with_its_last()
    {
        await AddUserAsync();
        await auth.ChangeAsync(new GrantRole(name, "reading"));
        using var stream = await auth.Client.OpenAsync("/etcdserverpb.Watch/Watch", ("token", await auth.LoginAsync(name)));
        foreach (var key in new[] { name, "m/shared" })
        {
            await stream.SendAsync(new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes(key) } });
            Assert.False((await stream.ReadAsync<V3.WatchResponse>())!.Canceled);
        }

        await auth.ChangeAsync(new RevokeRole(name, "reading"));
        await auth.Node.PutAsync("m/shared", "secret");
        var lost = (await stream.ReadAsync<V3.WatchResponse>())!;
        Assert.Equal((1, true, $"rpc error: code = PermissionDenied desc = {Denied}"), (lost.WatchId, lost.Canceled, lost.CancelReason));
        await auth.Node.PutAsync(name, "1");
        Assert.Equal(name, Assert.Single((await stream.ReadAsync<V3.WatchResponse>())!.Events).Kv.Key.ToStringUtf8());

        await auth.ChangeAsync(new RevokeRole(name, name));
        Assert.Null(await stream.ReadAsync<V3.WatchResponse>());
        Assert.Equal((14, Denied), (stream.End.Status, stream.End.Message));
    }

    [Fact]
    public async Task A_new_watch_ends_its_stream_retryably_only_if_the_token_was_valid_on_it()
    {
        await AddUserAsync();
        var token = ("token", await auth.LoginAsync(name));
        var create = new V3.WatchRequest { CreateRequest = new() { Key = EtcdNode.Bytes(name) } };
        using var old = await auth.Client.OpenAsync("/etcdserverpb.Watch/Watch", token);
        foreach (var request in new[] { create, new() { CancelRequest = new() } })
        {
            await old.SendAsync(request);
            Assert.Empty((await old.ReadAsync<V3.WatchResponse>())!.CancelReason);
        }

        await auth.ChangeAsync(new SetPassword(name, "another"));
        await old.SendAsync(create);
        Assert.Null(await old.ReadAsync<V3.WatchResponse>());
        Assert.Equal((14, "etcdserver: invalid auth token"), (old.End.Status, old.End.Message));

        using var again = await auth.Client.OpenAsync("/etcdserverpb.Watch/Watch", token);
        await again.SendAsync(create);
        Assert.EndsWith("invalid auth token", (await again.ReadAsync<V3.WatchResponse>())!.CancelReason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_observer_and_waiting_locks_end()
    {
        await AddUserAsync();
        var lease = (await auth.Node.GrantLeaseAsync(3600)).Lease;
        await auth.Node.PutAsync(new PutOperation(EtcdNode.Bytes($"{name}/{lease:x}").Memory, "holder"u8.ToArray(), lease));
        var token = await auth.LoginAsync(name);
        using var observer = auth.Client.OpenAtOnce("/v3electionpb.Election/Observe", ("token", token));
        await observer.SendAsync(new V3.LeaderRequest { Name = EtcdNode.Bytes(name) });
        observer.CloseSending();
        Assert.NotNull(await observer.ReadAsync<V3.LeaderResponse>());
        var overGrpc = auth.EndAsync(token, "/v3lockpb.Lock/Lock", new V3.LockRequest { Name = EtcdNode.Bytes(name) });
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", token) } };
        var overRest = http.PostAsync($"http://{auth.Served.Address}/locks/{name}", null);
        await Poll.UntilAsync(async () => (await auth.Node.RangeAsync(new RangeOperation(OwnKeys.Range))).KeyValues.Length == 3);

        await auth.ChangeAsync(new RevokeRole(name, name));
        Assert.Null(await observer.ReadAsync<V3.LeaderResponse>());
        Assert.Equal((Denied, Denied), (observer.End.Message, (await overGrpc).Message));
        Assert.Equal(HttpStatusCode.Forbidden, (await overRest).StatusCode);
    }

    [Fact]
    public async Task A_snapshot_is_not_delivered_after_the_role_root_was_revoked()
    {
        await AddUserAsync();
        await auth.ChangeAsync(new GrantRole(name, "root"));
        var pieces = As(default).SnapshotAsync();
        await auth.ChangeAsync(new RevokeRole(name, "root"));
        Assert.Equal(LutraError.Denied, await ErrorAsync(pieces.FirstAsync().AsTask()));
    }

    [Fact]
    public async Task Denied_writes_do_not_enter_the_log()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        foreach (var change in (AuthChange[])[new AddUser("root", null), new GrantRole("root", "root"), new AddUser("a", null)])
            await node.Users.ChangeAsync(change);
        await node.Users.ChangeAsync(new EnableAuth());
        var (user, before) = (node.As(Caller.User("a", node.Auth.Revision)), node.Host.Keyspace.Applied);
        var put = new PutOperation("k"u8.ToArray(), new byte[100_000]);
        Task[] writes =
        [
            user.PutAsync(put).AsTask(), user.PutExpiringAsync(put, Patience).AsTask(), user.TransactAsync(new([], [], [put])).AsTask(),
            user.CompactAsync(node.Revision).AsTask(),
        ];
        foreach (var write in writes)
            Assert.Equal(LutraError.Denied, await ErrorAsync(write));
        Assert.Equal(before, node.Host.Keyspace.Applied);
        Assert.Equal(0, node.Host.Writes.Counts.Waiting);
    }

    private static async Task<LutraError> ErrorAsync(Task call) => (await Assert.ThrowsAsync<LutraException>(() => call)).Error;

    private CallerNode As(Credential credential) => auth.Node.CreateCaller(Caller.User(name, auth.Node.Auth.Revision), null, credential);

    /// <summary>Starts a watch, and returns the wait for its first events.</summary>
    private async Task<Task<WatchBatch>> WatchAsync(ILutraClient client)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = client.WatchAsync(OwnKeys).FirstAsync(batch => !begun.TrySetResult() && !batch.Events.IsEmpty).AsTask();
        await await Task.WhenAny(begun.Task, first);
        return first.WaitAsync(Patience);
    }

    private async Task AddUserAsync()
    {
        await auth.ChangeAsync(new AddRole(name));
        await auth.ChangeAsync(new GrantPermission(name, new Permission(PermissionKind.ReadWrite, OwnKeys.Range)));
        await auth.ChangeAsync(new AddUser(name, AuthNode.Password));
        await auth.ChangeAsync(new GrantRole(name, name));
    }

    private async Task<LutraClient> ConnectAsync(LutraTransport transport)
    {
        await AddUserAsync();
        return new LutraClient(new LutraClientOptions
        {
            Endpoints = [new Uri($"http://{auth.Served.Address}")],
            Transport = transport,
            Credentials = new(name, AuthNode.Password),
            Timeout = Patience,
        });
    }
}
