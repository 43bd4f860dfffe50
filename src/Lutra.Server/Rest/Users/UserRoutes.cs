using Lutra.Protocol.Json;
using Lutra.Protocol.Users;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Users;

/// <summary>Adds, changes and deletes users.</summary>
internal static class UserRoutes
{
    public static RestRoute[] All =>
    [
        RestRoute.Get("/users", RequiredAccess.Root, ListAsync),
        RestRoute.Post("/users", RequiredAccess.Root, AddAsync),
        RestRoute.Get("/users/{user}", RequiredAccess.User, GetAsync),
        RestRoute.Delete("/users/{user}", RequiredAccess.Root, call => ChangeAsync(call, new DeleteUser(PathNames.First(call)))),
        RestRoute.Put("/users/{user}/password", RequiredAccess.Root, SetPasswordAsync),
        RestRoute.Put("/users/{user}/roles/{role}", RequiredAccess.Root, call => ChangeAsync(call, new GrantRole(PathNames.First(call), PathNames.Second(call)))),
        RestRoute.Delete("/users/{user}/roles/{role}", RequiredAccess.Root, call => ChangeAsync(call, new RevokeRole(PathNames.First(call), PathNames.Second(call)))),
    ];

    private static async Task ListAsync(RestCall call)
    {
        call.RequireNoQuery();
        call.Reply(new UsersReply(await call.Node.Users.UsersAsync(call.Aborted)), LutraJson.Lenient.UsersReply);
    }

    private static async Task GetAsync(RestCall call)
    {
        call.RequireNoQuery();
        var user = await call.Node.Users.UserAsync(PathNames.First(call), call.Aborted);
        call.Reply(new UserReply(user.Name, user.Roles), LutraJson.Lenient.UserReply);
    }

    private static async Task AddAsync(RestCall call)
    {
        call.RequireNoQuery();
        var body = await JsonBody.ReadAsync(call, static (body, _) => body, LutraJson.Strict.UserBody);
        if (body.NoPassword == body.Password is not null)
            throw new RefusedException(Problem.Malformed("Give either a password or \"no_password\": true."));
        if (body.Password is { Length: 0 })
            throw new RefusedException(Problem.Malformed("The password is empty."));
        await AuthRoutes.ChangeAsync(call, new AddUser(body.Name, body.Password));
    }

    private static async Task SetPasswordAsync(RestCall call)
    {
        call.RequireNoQuery();
        var body = await JsonBody.ReadAsync(call, static (body, _) => body, LutraJson.Strict.PasswordBody);
        if (body.Password.Length == 0)
            throw new RefusedException(Problem.Malformed("The password is empty."));

        // As in etcd, the command would succeed and give the user no password.
        var name = PathNames.First(call);
        await call.Node.UpToDateAsync(call.Aborted);
        if (call.Api.Node.Auth.Users.GetValueOrDefault(name) is { NoPassword: true })
        {
            throw new LutraException(
                LutraError.AuthChangeRefused, $"User {name} was added without a password, and cannot get one. Delete it and add it again.");
        }

        await AuthRoutes.ChangeAsync(call, new SetPassword(name, body.Password));
    }

    private static Task ChangeAsync(RestCall call, AuthChange change)
    {
        call.RequireNoQuery();
        return AuthRoutes.ChangeAsync(call, change);
    }
}
