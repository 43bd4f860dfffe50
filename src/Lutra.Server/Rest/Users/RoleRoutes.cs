using System.Text;
using Lutra.Protocol.Json;
using Lutra.Protocol.Transactions;
using Lutra.Protocol.Users;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Users;

/// <summary>Adds and deletes roles, and grants and revokes their permissions.</summary>
internal static class RoleRoutes
{
    private static readonly string[] RangeParameters = ["key", "key_base64", "prefix", "prefix_base64", "from", "from_base64", "to", "to_base64"];

    public static RestRoute[] All =>
    [
        RestRoute.Get("/roles", RequiredAccess.Root, ListAsync),
        RestRoute.Post("/roles", RequiredAccess.Root, AddAsync),
        RestRoute.Get("/roles/{role}", RequiredAccess.User, GetAsync),
        RestRoute.Delete("/roles/{role}", RequiredAccess.Root, DeleteAsync),
        RestRoute.Post("/roles/{role}/permissions", RequiredAccess.Root, GrantAsync),
        RestRoute.Delete("/roles/{role}/permissions", RequiredAccess.Root, RevokeAsync),
    ];

    private static async Task ListAsync(RestCall call)
    {
        call.RequireNoQuery();
        call.Reply(new RolesReply(await call.Node.Users.RolesAsync(call.Aborted)), LutraJson.Lenient.RolesReply);
    }

    private static async Task GetAsync(RestCall call)
    {
        call.RequireNoQuery();
        var role = await call.Node.Users.RoleAsync(PathNames.First(call), call.Aborted);
        call.Reply(new RoleReply(role.Name, [.. role.Permissions.Select(ToBody)]), LutraJson.Lenient.RoleReply);
    }

    private static async Task AddAsync(RestCall call)
    {
        call.RequireNoQuery();
        await AuthRoutes.ChangeAsync(call, new AddRole(await JsonBody.ReadAsync(call, static (body, _) => body.Name, LutraJson.Strict.RoleBody)));
    }

    private static Task DeleteAsync(RestCall call)
    {
        call.RequireNoQuery();
        return AuthRoutes.ChangeAsync(call, new DeleteRole(PathNames.First(call)));
    }

    private static async Task GrantAsync(RestCall call)
    {
        call.RequireNoQuery();
        var body = await JsonBody.ReadAsync(call, static (body, _) => body, LutraJson.Strict.PermissionBody);
        await AuthRoutes.ChangeAsync(call, new GrantPermission(PathNames.First(call), PermissionOf(body.Kind, body)));
    }

    private static Task RevokeAsync(RestCall call)
    {
        var range = RangeOf(KeyRangeParser.Of(call.ParseQuery(RangeParameters)));
        return AuthRoutes.ChangeAsync(call, new RevokePermission(PathNames.First(call), range));
    }

    public static Permission PermissionOf(string kindName, RangeBody body)
    {
        var kind = kindName switch
        {
            PermissionNames.Read => PermissionKind.Read,
            PermissionNames.Write => PermissionKind.Write,
            PermissionNames.ReadWrite => PermissionKind.ReadWrite,
            _ => throw new RefusedException(Problem.Malformed($"'kind' must be read, write or readwrite, not {Quoted.Of(kindName)}.")),
        };
        return new Permission(kind, RangeOf(KeyRangeParser.Of(body)));
    }

    // A permission cannot begin at the empty key, so it begins at the smallest one.
    private static KeyRange RangeOf(KeyRange? given)
    {
        var range = given
            ?? throw new RefusedException(Problem.Malformed("A permission needs a key, a prefix (\"\" for all keys), or 'from' and 'to'."));
        return range.From.IsEmpty ? new KeyRange(Permission.Everything.From, range.End) : range;
    }

    public static PermissionBody ToBody(Permission permission)
    {
        var body = new PermissionBody
        {
            Kind = permission.Kind switch { PermissionKind.Read => PermissionNames.Read, PermissionKind.Write => PermissionNames.Write, _ => PermissionNames.ReadWrite },
        };
        var (from, fromBase64) = Split(permission.Range.From.Span);
        if (permission.Range.End is not { } end)
            return body with { Key = from, KeyBase64 = fromBase64 };
        var (to, toBase64) = end.IsEmpty ? default : Split(end.Span);
        return body with { From = from, FromBase64 = fromBase64, To = to, ToBase64 = toBase64 };
    }

    private static (string? Text, byte[]? Base64) Split(ReadOnlySpan<byte> bytes) =>
        BytesJson.IsText(bytes) ? (Encoding.UTF8.GetString(bytes), null) : (null, bytes.ToArray());
}
