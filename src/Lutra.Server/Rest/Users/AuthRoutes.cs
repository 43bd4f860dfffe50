using Lutra.Protocol.Json;
using Lutra.Protocol.Users;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Users;

/// <summary>Switches authentication on and off, and logs users in.</summary>
internal static class AuthRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Get("/auth", RequiredAccess.None, GetStatusAsync),
        RestRoute.Post("/auth/enable", RequiredAccess.Root, call => SwitchAsync(call, new EnableAuth())),
        RestRoute.Post("/auth/disable", RequiredAccess.Root, call => SwitchAsync(call, new DisableAuth())),
        RestRoute.Post("/auth/login", RequiredAccess.None, LoginAsync),
        .. AccountRoutes.All,
    ];

    /// <summary>Changes users or roles.</summary>
    public static async Task ChangeAsync(RestCall call, AuthChange change)
    {
        var done = await call.Node.Users.ChangeAsync(change, call.Aborted);
        call.SetRevision(done.Revision);
        call.Reply(new AuthChangeReply(done.Revision.Value), LutraJson.Lenient.AuthChangeReply);
    }

    private static async Task GetStatusAsync(RestCall call)
    {
        call.RequireNoQuery();
        var status = await call.Api.Node.Users.StatusAsync(call.Aborted);
        call.Reply(new AuthReply(status.IsEnabled, status.AuthRevision), LutraJson.Lenient.AuthReply);
    }

    private static Task SwitchAsync(RestCall call, AuthChange change)
    {
        call.RequireNoQuery();
        CrossSite.Refuse(call.Http.Request);
        return ChangeAsync(call, change);
    }

    private static async Task LoginAsync(RestCall call)
    {
        call.RequireNoQuery();
        var body = await JsonBody.ReadAsync(call, static (body, _) => body, LutraJson.Strict.LoginBody);
        call.Record?.AddLogin(body.Name);
        var token = await call.Api.Authenticator.LoginAsync(
            call.Api.Node, call.Client, body.Name, body.Password, call.Record, call.Aborted);
        call.Http.Response.Headers.CacheControl = "no-store";
        call.Reply(new TokenReply(token), LutraJson.Lenient.TokenReply);
    }
}
