using System.Text;
using Google.Protobuf;
using Lutra.Keyspace.Auth;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Auth;

/// <summary><c>etcdserverpb.Auth</c>.</summary>
internal static class AuthService
{
    private const string Service = "/etcdserverpb.Auth/";

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "AuthEnable", RequiredAccess.Root, V3.AuthEnableRequest.Parser, static (call, _) =>
            ChangeAsync(call, new EnableAuth(), header => new V3.AuthEnableResponse { Header = header })) with { Writes = true },
        ProtoMethod.Unary(Service + "AuthDisable", RequiredAccess.Root, V3.AuthDisableRequest.Parser, static (call, _) =>
            ChangeAsync(call, new DisableAuth(), header => new V3.AuthDisableResponse { Header = header })) with { Writes = true },
        ProtoMethod.Unary(Service + "AuthStatus", RequiredAccess.Root, V3.AuthStatusRequest.Parser, StatusAsync),
        ProtoMethod.Unary(Service + "Authenticate", RequiredAccess.None, V3.AuthenticateRequest.Parser, AuthenticateAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "UserAdd", RequiredAccess.Root, V3.AuthUserAddRequest.Parser, AddUserAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "UserGet", RequiredAccess.User, V3.AuthUserGetRequest.Parser, GetUserAsync),
        ProtoMethod.Unary(Service + "UserList", RequiredAccess.Root, V3.AuthUserListRequest.Parser, ListUsersAsync),
        ProtoMethod.Unary(Service + "UserDelete", RequiredAccess.Root, V3.AuthUserDeleteRequest.Parser, static (call, request) =>
            ChangeAsync(call, new DeleteUser(Known(request.Name, EtcdErrors.UserNotFound)), header => new V3.AuthUserDeleteResponse { Header = header })) with { Writes = true },
        ProtoMethod.Unary(Service + "UserChangePassword", RequiredAccess.Root, V3.AuthUserChangePasswordRequest.Parser, ChangePasswordAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "UserGrantRole", RequiredAccess.Root, V3.AuthUserGrantRoleRequest.Parser, GrantRoleAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "UserRevokeRole", RequiredAccess.Root, V3.AuthUserRevokeRoleRequest.Parser, RevokeRoleAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "RoleAdd", RequiredAccess.Root, V3.AuthRoleAddRequest.Parser, static (call, request) =>
            ChangeAsync(call, new AddRole(Known(request.Name, EtcdErrors.RoleEmpty)), header => new V3.AuthRoleAddResponse { Header = header })) with { Writes = true },
        ProtoMethod.Unary(Service + "RoleGet", RequiredAccess.User, V3.AuthRoleGetRequest.Parser, GetRoleAsync),
        ProtoMethod.Unary(Service + "RoleList", RequiredAccess.Root, V3.AuthRoleListRequest.Parser, ListRolesAsync),
        ProtoMethod.Unary(Service + "RoleDelete", RequiredAccess.Root, V3.AuthRoleDeleteRequest.Parser, static (call, request) =>
            ChangeAsync(call, new DeleteRole(Known(request.Role, EtcdErrors.RoleNotFound)), header => new V3.AuthRoleDeleteResponse { Header = header })) with { Writes = true },
        ProtoMethod.Unary(Service + "RoleGrantPermission", RequiredAccess.Root, V3.AuthRoleGrantPermissionRequest.Parser, GrantPermissionAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "RoleRevokePermission", RequiredAccess.Root, V3.AuthRoleRevokePermissionRequest.Parser, RevokePermissionAsync) with { Writes = true },
    ];

    private static async ValueTask<IMessage> StatusAsync(EtcdCall call, V3.AuthStatusRequest request)
    {
        var status = await call.Node.Users.StatusAsync(call.Cancellation);
        return new V3.AuthStatusResponse { Header = call.Header().ToMessage(), Enabled = status.IsEnabled, AuthRevision = status.AuthRevision };
    }

    // With authentication disabled this fails, and clients with a password then continue without one.
    private static async ValueTask<IMessage> AuthenticateAsync(EtcdCall call, V3.AuthenticateRequest request)
    {
        var node = call.Api.Node;
        call.Record?.AddLogin(request.Name);
        if (node.Auth is { IsEnabled: true } auth && auth.Users.TryGetValue(request.Name, out var user) && user.NoPassword)
            throw new GrpcException(EtcdErrors.NoPasswordUser) { Refusal = new(LutraError.LoginFailed, "This user has no password.") };
        var token = await call.Api.Authenticator.LoginAsync(
            node, call.Client, request.Name, request.Password, call.Record, call.Cancellation);
        return new V3.AuthenticateResponse { Header = call.Header().ToMessage(), Token = token };
    }

    private static ValueTask<IMessage> AddUserAsync(EtcdCall call, V3.AuthUserAddRequest request)
    {
        var name = Known(request.Name, EtcdErrors.UserEmpty);
        AuthChange change = request switch
        {
            { Options.NoPassword: true } => new AddUser(name, null),
            { Password.Length: 0, HashedPassword.Length: > 0 } => new AddUserWithHash(name, HashOf(request.HashedPassword)),
            _ => new AddUser(name, request.Password),
        };
        return ChangeAsync(call, change, header => new V3.AuthUserAddResponse { Header = header });
    }

    // A request with a hash and no password imports a user from another cluster.
    private static ValueTask<IMessage> ChangePasswordAsync(EtcdCall call, V3.AuthUserChangePasswordRequest request)
    {
        var name = Known(request.Name, EtcdErrors.UserNotFound);
        AuthChange change = request is { Password.Length: 0, HashedPassword.Length: > 0 }
            ? new SetPasswordHash(name, HashOf(request.HashedPassword))
            : new SetPassword(name, request.Password);
        return ChangeAsync(call, change, header => new V3.AuthUserChangePasswordResponse { Header = header });
    }

    private static async ValueTask<IMessage> GetUserAsync(EtcdCall call, V3.AuthUserGetRequest request)
    {
        var user = await call.Node.Users.UserAsync(request.Name, call.Cancellation);
        return new V3.AuthUserGetResponse { Header = call.Header().ToMessage(), Roles = { user.Roles } };
    }

    private static async ValueTask<IMessage> ListUsersAsync(EtcdCall call, V3.AuthUserListRequest request)
    {
        var users = await call.Node.Users.UsersAsync(call.Cancellation);
        return new V3.AuthUserListResponse { Header = call.Header().ToMessage(), Users = { users } };
    }

    private static async ValueTask<IMessage> GetRoleAsync(EtcdCall call, V3.AuthRoleGetRequest request)
    {
        var role = await call.Node.Users.RoleAsync(request.Role, call.Cancellation);
        var reply = new V3.AuthRoleGetResponse { Header = call.Header().ToMessage() };
        if (request.Role == AuthState.Root)
            reply.Perm.Add(new V3.Permission { PermType = V3.Permission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) });
        else
            reply.Perm.AddRange(role.Permissions.Select(ToMessage));
        return reply;
    }

    private static async ValueTask<IMessage> GrantRoleAsync(EtcdCall call, V3.AuthUserGrantRoleRequest request)
    {
        var user = Known(request.User, EtcdErrors.UserNotFound);
        var role = await OfUserAsync(call, user, request.Role, EtcdErrors.RoleNotFound);
        return await ChangeAsync(call, new GrantRole(user, role), header => new V3.AuthUserGrantRoleResponse { Header = header });
    }

    private static async ValueTask<IMessage> RevokeRoleAsync(EtcdCall call, V3.AuthUserRevokeRoleRequest request)
    {
        var user = Known(request.Name, EtcdErrors.UserNotFound);
        var role = await OfUserAsync(call, user, request.Role, EtcdErrors.RoleNotGranted);
        return await ChangeAsync(call, new RevokeRole(user, role), header => new V3.AuthUserRevokeRoleResponse { Header = header });
    }

    private static async ValueTask<IMessage> ListRolesAsync(EtcdCall call, V3.AuthRoleListRequest request)
    {
        var roles = await call.Node.Users.RolesAsync(call.Cancellation);
        return new V3.AuthRoleListResponse { Header = call.Header().ToMessage(), Roles = { roles } };
    }

    private static ValueTask<IMessage> GrantPermissionAsync(EtcdCall call, V3.AuthRoleGrantPermissionRequest request)
    {
        var role = Known(request.Name, EtcdErrors.RoleNotFound);
        var given = request.Perm ?? throw new GrpcException(EtcdErrors.PermissionNotGiven);
        var range = KeyRangeProto.Of(given.Key.Memory, given.RangeEnd.Memory);
        return ChangeAsync(
            call, new GrantPermission(role, new Permission((PermissionKind)given.PermType, range)), header => new V3.AuthRoleGrantPermissionResponse { Header = header });
    }

    private static ValueTask<IMessage> RevokePermissionAsync(EtcdCall call, V3.AuthRoleRevokePermissionRequest request) => ChangeAsync(
        call, new RevokePermission(Known(request.Role, EtcdErrors.RoleNotFound), KeyRangeProto.Of(request.Key.Memory, request.RangeEnd.Memory)),
        header => new V3.AuthRoleRevokePermissionResponse { Header = header });

    private static async ValueTask<IMessage> ChangeAsync(EtcdCall call, AuthChange change, Func<V3.ResponseHeader, IMessage> reply)
    {
        try
        {
            var done = await call.Node.Users.ChangeAsync(change, call.Cancellation);
            return reply(call.HeaderAt(done.Revision).ToMessage());
        }
        catch (LutraException refused) when (refused.Error is LutraError.InvalidArgument or LutraError.TooLarge)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"lutra: {refused.Message}");
        }
    }

    // etcd reports a missing user before an empty role name.
    private static async ValueTask<string> OfUserAsync(EtcdCall call, string user, string role, EtcdError unnamed)
    {
        if (role.Length == 0)
            await call.Node.Users.UserAsync(user, call.Cancellation);
        return Known(role, unnamed);
    }

    private static string Known(string name, EtcdError unnamed) => name.Length > 0 ? name : throw new GrpcException(unnamed);

    private static string HashOf(string base64)
    {
        var bytes = new byte[base64.Length];
        return Convert.TryFromBase64String(base64, bytes, out var length)
            ? Encoding.Latin1.GetString(bytes, 0, length)
            : throw new GrpcException(GrpcStatusCode.InvalidArgument, "lutra: the hashed password is not base64");
    }

    private static V3.Permission ToMessage(Permission permission) => new()
    {
        PermType = (V3.Permission.Types.Type)permission.Kind,
        Key = ByteString.CopyFrom(permission.Range.From.Span),
        RangeEnd = permission.Range.End is not { } end ? ByteString.Empty
            : end.IsEmpty ? ByteString.CopyFrom(0)
            : ByteString.CopyFrom(end.Span),
    };
}
