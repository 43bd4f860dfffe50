using System.Collections.Immutable;
using System.Diagnostics;
using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>Users and roles of one server, over etcd's API.</summary>
internal sealed class GrpcUsers(EtcdConnection server) : ILutraUsers
{
    private const string Auth = "etcdserverpb.Auth/";

    public ValueTask<AuthChangeResult> ChangeAsync(AuthChange change, CancellationToken cancellationToken = default) => change switch
    {
        EnableAuth => DoAsync("AuthEnable", new V3.AuthEnableRequest(), V3.AuthEnableResponse.Parser, static reply => reply.Header, cancellationToken),
        DisableAuth => DoAsync("AuthDisable", new V3.AuthDisableRequest(), V3.AuthDisableResponse.Parser, static reply => reply.Header, cancellationToken),
        AddUser add => DoAsync("UserAdd", Of(add), V3.AuthUserAddResponse.Parser, static reply => reply.Header, cancellationToken),
        DeleteUser delete => DoAsync("UserDelete", new V3.AuthUserDeleteRequest { Name = delete.Name }, V3.AuthUserDeleteResponse.Parser, static reply => reply.Header, cancellationToken),
        SetPassword set => DoAsync(
            "UserChangePassword", new V3.AuthUserChangePasswordRequest { Name = set.Name, Password = set.Password }, V3.AuthUserChangePasswordResponse.Parser,
            static reply => reply.Header, cancellationToken),
        SetPasswordHash set => SetHashAsync(set, cancellationToken),
        GrantRole grant => DoAsync(
            "UserGrantRole", new V3.AuthUserGrantRoleRequest { User = grant.User, Role = grant.Role }, V3.AuthUserGrantRoleResponse.Parser, static reply => reply.Header, cancellationToken),
        RevokeRole revoke => DoAsync(
            "UserRevokeRole", new V3.AuthUserRevokeRoleRequest { Name = revoke.User, Role = revoke.Role }, V3.AuthUserRevokeRoleResponse.Parser,
            static reply => reply.Header, cancellationToken),
        AddRole add => DoAsync("RoleAdd", new V3.AuthRoleAddRequest { Name = add.Name }, V3.AuthRoleAddResponse.Parser, static reply => reply.Header, cancellationToken),
        DeleteRole delete => DoAsync("RoleDelete", new V3.AuthRoleDeleteRequest { Role = delete.Name }, V3.AuthRoleDeleteResponse.Parser, static reply => reply.Header, cancellationToken),
        GrantPermission grant => DoAsync(
            "RoleGrantPermission", new V3.AuthRoleGrantPermissionRequest { Name = grant.Role, Perm = Of(grant.Permission) }, V3.AuthRoleGrantPermissionResponse.Parser,
            static reply => reply.Header, cancellationToken),
        RevokePermission revoke => DoAsync(
            "RoleRevokePermission",
            new V3.AuthRoleRevokePermissionRequest { Role = revoke.Role, Key = ByteString.CopyFrom(revoke.Range.From.Span), RangeEnd = EndOf(revoke.Range) },
            V3.AuthRoleRevokePermissionResponse.Parser, static reply => reply.Header, cancellationToken),
        AddUserWithHash => throw new UnreachableException("Only a node adds a user with a hash."),
    };

    public ValueTask<AuthStatus> StatusAsync(CancellationToken cancellationToken = default) => server.ReadAsync(
        Auth + "AuthStatus", new V3.AuthStatusRequest(), V3.AuthStatusResponse.Parser, static reply => new AuthStatus(reply.Enabled, reply.AuthRevision), cancellationToken);

    public ValueTask<ImmutableArray<string>> UsersAsync(CancellationToken cancellationToken = default) => server.ReadAsync(
        Auth + "UserList", new V3.AuthUserListRequest(), V3.AuthUserListResponse.Parser, static reply => reply.Users.ToImmutableArray(), cancellationToken);

    public ValueTask<UserDescription> UserAsync(string name, CancellationToken cancellationToken = default) => server.ReadAsync(
        Auth + "UserGet", new V3.AuthUserGetRequest { Name = name }, V3.AuthUserGetResponse.Parser, reply => new UserDescription(name, [.. reply.Roles]), cancellationToken);

    public ValueTask<ImmutableArray<string>> RolesAsync(CancellationToken cancellationToken = default) => server.ReadAsync(
        Auth + "RoleList", new V3.AuthRoleListRequest(), V3.AuthRoleListResponse.Parser, static reply => reply.Roles.ToImmutableArray(), cancellationToken);

    public ValueTask<RoleDescription> RoleAsync(string name, CancellationToken cancellationToken = default) => server.ReadAsync(
        Auth + "RoleGet", new V3.AuthRoleGetRequest { Role = name }, V3.AuthRoleGetResponse.Parser, reply => new RoleDescription(name, [.. reply.Perm.Select(To)]), cancellationToken);

    public ValueTask<string> LoginAsync(string name, string password, CancellationToken cancellationToken = default) => server.ReadAsync(
        Auth + "Authenticate", new V3.AuthenticateRequest { Name = name, Password = password }, V3.AuthenticateResponse.Parser, static reply => reply.Token, cancellationToken);

    // etcd before 3.5 ignores the hash and would set an empty password.
    private async ValueTask<AuthChangeResult> SetHashAsync(SetPasswordHash set, CancellationToken cancellationToken)
    {
        if (!await server.IsLutraAsync(cancellationToken).ConfigureAwait(false))
            throw server.Refuse("may not support password hashes; set the password instead");
        var hash = Convert.ToBase64String(System.Text.Encoding.ASCII.GetBytes(set.PasswordHash));
        return await DoAsync(
            "UserChangePassword", new V3.AuthUserChangePasswordRequest { Name = set.Name, HashedPassword = hash }, V3.AuthUserChangePasswordResponse.Parser,
            static reply => reply.Header, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<AuthChangeResult> DoAsync<TReply>(
        string method, IMessage request, MessageParser<TReply> parser, Func<TReply, V3.ResponseHeader> header, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply> =>
        server.WriteAsync(Auth + method, request, parser, reply => new AuthChangeResult(EtcdReplies.RevisionOf(header(reply))), default, cancellationToken);

    private static V3.AuthUserAddRequest Of(AddUser add) => add.Password is { } password
        ? new V3.AuthUserAddRequest { Name = add.Name, Password = password }
        : new V3.AuthUserAddRequest { Name = add.Name, Options = new V3.UserAddOptions { NoPassword = true } };

    private static V3.Permission Of(Permission permission) => new()
    {
        PermType = (V3.Permission.Types.Type)permission.Kind,
        Key = ByteString.CopyFrom(permission.Range.From.Span),
        RangeEnd = EndOf(permission.Range),
    };

    private static ByteString EndOf(KeyRange range) =>
        range.End is not { } end ? ByteString.Empty : end.IsEmpty ? ByteString.CopyFrom(0) : ByteString.CopyFrom(end.Span);

    // etcd reports the root role's permission with an empty key, which means the smallest one.
    private static Permission To(V3.Permission permission)
    {
        var from = permission.Key.IsEmpty ? Permission.Everything.From : permission.Key.Memory;
        return new Permission(
            (PermissionKind)permission.PermType,
            permission.RangeEnd.IsEmpty ? KeyRange.Single(from) : new KeyRange(from, permission.RangeEnd.Span is [0] ? ReadOnlyMemory<byte>.Empty : permission.RangeEnd.Memory));
    }
}
