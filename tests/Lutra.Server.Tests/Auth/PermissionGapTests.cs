using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Auth;

/// <summary>Past security holes of etcd, each as a test (advisories from 2018 to 2026).</summary>
public sealed class PermissionGapTests(AuthNode node) : IClassFixture<AuthNode>
{
    private const string Kv = "/etcdserverpb.KV/", Denied = "etcdserver: permission denied";

    [Fact]
    public async Task K06_permission_for_one_key_does_not_allow_watching_a_range_from_it()
    {
        await node.ChangeAsync(new AddRole("single"));
        await node.ChangeAsync(new GrantPermission("single", new Permission(PermissionKind.Read, KeyRange.Single("s"u8.ToArray()))));
        await node.ChangeAsync(new AddUser("single", AuthNode.Password));
        await node.ChangeAsync(new GrantRole("single", "single"));
        Assert.Equal($"rpc error: code = PermissionDenied desc = {Denied}", await WatchAsync("single", "s", "\0"));
        Assert.Equal($"rpc error: code = PermissionDenied desc = {Denied}", await WatchAsync("single", "", ""));
        Assert.Equal($"rpc error: code = PermissionDenied desc = {Denied}", await WatchAsync("single", "", "\0"));
        Assert.Equal("", await WatchAsync("single", "s", ""));
    }

    [Fact]
    public async Task K06_a_nested_transaction_does_not_bypass_permissions()
    {
        await node.Node.PutAsync("hidden", "secret");
        var read = new V3.TxnRequest { Success = { new V3.RequestOp { RequestRange = new V3.RangeRequest { Key = Bytes("hidden") } } } };
        var write = new V3.TxnRequest { Failure = { new V3.RequestOp { RequestPut = new V3.PutRequest { Key = Bytes("hidden"), Value = Bytes("changed") } } } };
        foreach (var inner in new[] { read, write })
        {
            var nested = new V3.TxnRequest { Success = { new V3.RequestOp { RequestTxn = new V3.TxnRequest { Failure = { new V3.RequestOp { RequestTxn = inner } } } } } };
            Assert.Equal((7, Denied), await node.EndAsync(await node.LoginAsync("both"), Kv + "Txn", nested));
            Assert.Equal((3, "etcdserver: user name is empty"), await node.EndAsync(null, Kv + "Txn", nested));
        }

        Assert.Equal("secret", System.Text.Encoding.UTF8.GetString((await node.Node.GetAsync("hidden"))!.Value.Span));
    }

    [Fact]
    public async Task K06_write_permission_does_not_return_previous_values()
    {
        var name = node.Name();
        await node.Node.PutAsync(name, "secret");
        var writer = await node.LoginAsync("writer");
        var put = new V3.PutRequest { Key = Bytes(name), PrevKv = true };
        var delete = new V3.DeleteRangeRequest { Key = Bytes(name), PrevKv = true };
        Assert.Equal((7, Denied), await node.EndAsync(writer, Kv + "Put", put));
        Assert.Equal((7, Denied), await node.EndAsync(writer, Kv + "DeleteRange", delete));
        Assert.Equal((7, Denied), await node.EndAsync(writer, Kv + "Txn", new V3.TxnRequest { Success = { new V3.RequestOp { RequestPut = put } } }));
        Assert.Equal((7, Denied), await node.EndAsync(writer, Kv + "Txn", new V3.TxnRequest { Failure = { new V3.RequestOp { RequestDeleteRange = delete } } }));
    }

    [Fact]
    public async Task K06_a_lease_with_other_users_keys_cannot_be_used_renewed_or_revoked()
    {
        var lease = (await node.Node.GrantLeaseAsync(60)).Lease;
        await node.Node.PutAsync(new PutOperation("other's"u8.ToArray(), default, lease));
        var writer = await node.LoginAsync("writer");
        var put = new V3.PutRequest { Key = Bytes(node.Name()), Lease = lease };
        Assert.Equal((7, Denied), await node.EndAsync(writer, Kv + "Put", put));
        Assert.Equal((7, Denied), await node.EndAsync(writer, Kv + "Txn", new V3.TxnRequest { Success = { new V3.RequestOp { RequestPut = put } } }));
        Assert.Equal((7, Denied), await node.EndAsync(writer, "/etcdserverpb.Lease/LeaseRevoke", new V3.LeaseRevokeRequest { ID = lease }));
        Assert.Equal((7, Denied), await node.EndAsync(writer, "/etcdserverpb.Lease/LeaseKeepAlive", new V3.LeaseKeepAliveRequest { ID = lease }));
        Assert.Equal((7, Denied), await node.EndAsync(writer, "/etcdserverpb.Lease/LeaseTimeToLive", new V3.LeaseTimeToLiveRequest { ID = lease, Keys = true }));
    }

    [Fact]
    public async Task K06_anonymous_callers_are_refused_where_any_user_is_enough()
    {
        Assert.Equal(3, (await node.EndAsync(null, "/etcdserverpb.Cluster/MemberList", new V3.MemberListRequest())).Status);
        Assert.Equal(3, (await node.EndAsync(null, "/etcdserverpb.Maintenance/Status", new V3.StatusRequest())).Status);
        Assert.Equal(3, (await node.EndAsync(null, "/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { TTL = 5 })).Status);
        Assert.Equal(3, (await node.EndAsync(null, "/v3lockpb.Lock/Lock", new V3.LockRequest { Name = Bytes("x") })).Status);
    }

    [Fact]
    public async Task Any_user_lists_alarms_and_only_root_changes_them()
    {
        const string Alarm = "/etcdserverpb.Maintenance/Alarm";
        foreach (var action in new[] { V3.AlarmRequest.Types.AlarmAction.Activate, V3.AlarmRequest.Types.AlarmAction.Deactivate })
        {
            var request = new V3.AlarmRequest { Action = action, Alarm = V3.AlarmType.Nospace };
            Assert.Equal(3, (await node.EndAsync(null, Alarm, request)).Status);
            Assert.Equal((7, Denied), await node.EndAsync(await node.LoginAsync("writer"), Alarm, request));
        }

        Assert.Empty(node.Node.Alarms);
        Assert.Equal(0, (await node.EndAsync(await node.LoginAsync("writer"), Alarm, new V3.AlarmRequest())).Status);
    }

    [Fact]
    public async Task A_grant_without_a_permission_is_refused()
    {
        var root = await node.LoginAsync("root");
        Assert.Equal(
            (3, "etcdserver: permission not given"), await node.EndAsync(root, "/etcdserverpb.Auth/RoleGrantPermission", new V3.AuthRoleGrantPermissionRequest { Name = "reading" }));
        Assert.Equal(
            (3, "etcdserver: invalid auth management"),
            await node.EndAsync(root, "/etcdserverpb.Auth/RoleGrantPermission", new V3.AuthRoleGrantPermissionRequest { Name = "reading", Perm = new V3.Permission() }));
    }

    [Fact]
    public async Task A_new_password_revokes_the_tokens_of_the_old_one()
    {
        await node.ChangeAsync(new AddUser("changing", "old"));
        var token = await node.LoginAsync("changing", "old");
        Assert.Equal(0, (await node.EndAsync(token, "/etcdserverpb.Maintenance/Status", new V3.StatusRequest())).Status);
        await node.ChangeAsync(new SetPassword("changing", "new"));
        Assert.Equal((16, "etcdserver: invalid auth token"), await node.EndAsync(token, "/etcdserverpb.Maintenance/Status", new V3.StatusRequest()));
        Assert.Equal(
            (3, "etcdserver: authentication failed, invalid user ID or password"),
            await node.EndAsync(null, "/etcdserverpb.Auth/Authenticate", new V3.AuthenticateRequest { Name = "changing", Password = "old" }));
    }

    [Fact]
    public async Task A_recreated_user_does_not_inherit_old_tokens()
    {
        await node.ChangeAsync(new AddUser("again", "one"));
        var token = await node.LoginAsync("again", "one");
        await node.ChangeAsync(new DeleteUser("again"));
        await node.ChangeAsync(new AddUser("again", "two"));
        Assert.Equal(16, (await node.EndAsync(token, "/etcdserverpb.Maintenance/Status", new V3.StatusRequest())).Status);
    }

    [Fact]
    public async Task A_user_without_a_password_cannot_log_in()
    {
        Assert.Equal(
            (2, "auth: authentication failed, password was given for no password user"),
            await node.EndAsync(null, "/etcdserverpb.Auth/Authenticate", new V3.AuthenticateRequest { Name = "certified", Password = "" }));
        var root = await node.LoginAsync("root");
        await node.ChangeAsync(new AddUser("emptied", "x"));
        Assert.Equal(0, (await node.EndAsync(root, "/etcdserverpb.Auth/UserChangePassword", new V3.AuthUserChangePasswordRequest { Name = "emptied" })).Status);
        Assert.Equal(3, (await node.EndAsync(null, "/etcdserverpb.Auth/Authenticate", new V3.AuthenticateRequest { Name = "emptied" })).Status);
    }

    [Fact]
    public async Task Passwords_and_hashes_are_never_printed()
    {
        Assert.DoesNotContain("x-secret", $"{new AddUser("u", "x-secret")} {new SetPassword("u", "x-secret")} {new SetPasswordHash("u", "x-secret")}", StringComparison.Ordinal);
        Assert.DoesNotContain("$2a$", node.Node.Auth.Users["root"].ToString(), StringComparison.Ordinal);
        var refused = await node.EndAsync(await node.LoginAsync("reader"), "/etcdserverpb.Auth/UserAdd", new V3.AuthUserAddRequest { Name = "u", Password = "x-secret" });
        Assert.DoesNotContain("x-secret", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_gateway_accepts_tokens_and_refuses_like_grpc()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{node.Served.Address}") };
        const string Get = """{"key":"bS9h"}""";
        Assert.Equal(400, (int)(await http.PostAsync("/v3/kv/range", new StringContent(Get))).StatusCode);
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", "nonsense");
        Assert.Equal(401, (int)(await http.PostAsync("/v3/kv/range", new StringContent(Get))).StatusCode);
        foreach (var prefix in new[] { "", "Bearer " })
        {
            http.DefaultRequestHeaders.Remove("Authorization");
            http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", prefix + await node.LoginAsync("reader"));
            Assert.Equal(200, (int)(await http.PostAsync("/v3/kv/range", new StringContent(Get))).StatusCode);
            Assert.Equal(403, (int)(await http.PostAsync("/v3/kv/put", new StringContent(Get))).StatusCode);
        }
    }

    private async Task<string> WatchAsync(string user, string key, string end)
    {
        using var stream = await node.Client.OpenAsync("/etcdserverpb.Watch/Watch", ("token", await node.LoginAsync(user)));
        await stream.SendAsync(new V3.WatchRequest { CreateRequest = new V3.WatchCreateRequest { Key = Bytes(key), RangeEnd = Bytes(end) } });
        return (await stream.ReadAsync<V3.WatchResponse>())!.CancelReason;
    }

    private static Google.Protobuf.ByteString Bytes(string text) => EtcdNode.Bytes(text);
}
