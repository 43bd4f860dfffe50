using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>The users of one store, with the tokens that it gave them. Each password equals the name until somebody changes it.</summary>
internal sealed class StoreUsers(GrpcClient client)
{
    public const string Root = "root";

    private const string Auth = "/etcdserverpb.Auth/";
    private readonly Dictionary<string, string> tokens = [];

    /// <summary>Null: no user, or one that the store no longer accepts.</summary>
    public async Task<string?> TokenAsync(string? name)
    {
        if (name is null || tokens.TryGetValue(name, out var token))
            return name is null ? null : tokens[name];
        var end = await client.TryAsync(Auth + "Authenticate", new V3.AuthenticateRequest { Name = name, Password = name });
        return end.Status == 0 ? tokens[name] = V3.AuthenticateResponse.Parser.ParseFrom(end.Replies[0]).Token : null;
    }

    /// <summary>A token was refused. The next request logs in again.</summary>
    public void Forget(string name) => tokens.Remove(name);

    /// <summary>Authentication is disabled, and there are no users.</summary>
    public async Task RemoveAllAsync()
    {
        tokens.Clear();
        if (await TokenAsync(Root) is { } root)
            await client.TryAsync(Auth + "AuthDisable", new V3.AuthDisableRequest(), ("token", root));
        tokens.Clear();
        foreach (var user in (await client.CallAsync<V3.AuthUserListResponse>(Auth + "UserList", new V3.AuthUserListRequest())).Users)
            await client.CallAsync<V3.AuthUserDeleteResponse>(Auth + "UserDelete", new V3.AuthUserDeleteRequest { Name = user });
        foreach (var role in (await client.CallAsync<V3.AuthRoleListResponse>(Auth + "RoleList", new V3.AuthRoleListRequest())).Roles)
            await client.CallAsync<V3.AuthRoleDeleteResponse>(Auth + "RoleDelete", new V3.AuthRoleDeleteRequest { Role = role });
    }
}
