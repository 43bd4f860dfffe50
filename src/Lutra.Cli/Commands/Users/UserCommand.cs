using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Users;

internal static class UserCommand
{
    public static Command Create() => new("user", "Manages users, their passwords and roles")
    {
        new UserAddCommand(),
        new NamesCommand("delete", "Deletes a user and invalidates its tokens", ["user"], static names => new DeleteUser(names[0])),
        new UserPasswordCommand(),
        new NamesCommand("grant-role", "Gives a user a role", ["user", "role"], static names => new GrantRole(names[0], names[1])),
        new NamesCommand("revoke-role", "Revokes a role from a user", ["user", "role"], static names => new RevokeRole(names[0], names[1])),
        new UserGetCommand(),
        new UserListCommand(),
    };
}

internal sealed class UserAddCommand : AuthChangeCommand
{
    private readonly Argument<string> user = new("user") { Description = "The name and password, as name:password. Prompts for a missing password" };
    private readonly Option<bool> noPassword = new("--no-password")
    {
        Description = "The user has no password and logs in with a client certificate. Colons are then part of the name",
    };

    public UserAddCommand()
        : base("add", "Adds a user")
    {
        Add(user);
        Add(noPassword);
    }

    protected override AuthChange ChangeOf(ParseResult parsed)
    {
        var said = parsed.GetRequiredValue(user);
        if (parsed.GetValue(noPassword))
            return said.Length > 0 ? new AddUser(said, null) : throw new LutraException(LutraError.InvalidArgument, "The name is empty.");
        var (name, password) = PasswordInput.Of(said, "Password of");
        return new AddUser(name, password);
    }
}

internal sealed class UserPasswordCommand : AuthChangeCommand
{
    private readonly Argument<string> user = new("user") { Description = "The name and new password, as name:password. Prompts for a missing password" };

    public UserPasswordCommand()
        : base("passwd", "Sets a user's password and invalidates its tokens") => Add(user);

    protected override AuthChange ChangeOf(ParseResult parsed)
    {
        var (name, password) = PasswordInput.Of(parsed.GetRequiredValue(user), "New password of");
        return new SetPassword(name, password);
    }
}

internal sealed class UserGetCommand : ClientCommand
{
    private readonly Argument<string> user = new("user") { Description = "The name of the user" };

    public UserGetCommand()
        : base("get", "Shows the roles of a user") => Add(user);

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var found = await client.Users.UserAsync(parsed.GetRequiredValue(user), cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonObject { ["name"] = found.Name, ["roles"] = new JsonArray([.. found.Roles.Select(role => (JsonNode)role)]) });
        else
            writer.Rows(["role"], found.Roles.Select(role => new[] { ResultWriter.Text(role) }));
        return ExitCode.Ok;
    }
}

internal sealed class UserListCommand() : ClientCommand("list", "Lists all users")
{
    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var users = await client.Users.UsersAsync(cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. users.Select(user => (JsonNode)user)]));
        else
            writer.Rows(["user"], users.Select(user => new[] { ResultWriter.Text(user) }));
        return ExitCode.Ok;
    }
}
