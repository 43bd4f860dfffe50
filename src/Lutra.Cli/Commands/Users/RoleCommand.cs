using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Abstractions.Keys;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Users;

internal static class RoleCommand
{
    public static Command Create() => new("role", "Manages roles and their permissions")
    {
        new NamesCommand("add", "Adds a role", ["role"], static names => new AddRole(names[0])),
        new NamesCommand("delete", "Deletes a role and removes it from all users", ["role"], static names => new DeleteRole(names[0])),
        new RoleGrantCommand(),
        new RoleRevokeCommand(),
        new RoleGetCommand(),
        new RoleListCommand(),
    };

    public static Argument<string> RoleArgument() => new("role") { Description = "The name of the role" };
}

/// <summary>The key or range that a permission applies to.</summary>
internal abstract class PermissionCommand(string name, string description) : AuthChangeCommand(name, description)
{
    protected Argument<string> Role { get; } = RoleCommand.RoleArgument();

    protected KeySelection Keys { get; } = new(KeyForms.KeyArgument | KeyForms.Range, isRequired: true);

    /// <summary>
    /// Returns the range of the arguments. Permissions have no empty start key, so a range over all keys starts at the first possible key.
    /// </summary>
    protected KeyRange RangeOf(ParseResult parsed)
    {
        var range = Keys.Of(parsed);
        Keys.RefuseEmpty(parsed);
        return range is { From.IsEmpty: true, IsSingleKey: false } ? new KeyRange(Permission.Everything.From, range.End) : range;
    }
}

internal sealed class RoleGrantCommand : PermissionCommand
{
    private readonly Argument<string> kind = new("kind") { Description = "read, write or readwrite" };
    private readonly BeyondFolderOption beyondFolder = new();

    public RoleGrantCommand()
        : base("grant-permission", "Allows a role to read or write keys")
    {
        Add(Role);
        Add(kind.AcceptOnlyFromAmong("read", "write", "readwrite"));
        Keys.AddTo(this);
        Add(beyondFolder);
    }

    // A script may repeat or narrow a grant that the role already has.
    protected override async Task CheckAsync(
        ILutraClient client, ParseResult parsed, AuthChange change, CancellationToken cancellationToken)
    {
        if (Keys.PrefixOf(parsed) is not { } prefix || KeyFolder.Of(prefix) == prefix
            || change is not GrantPermission(var name, var wanted))
            return;
        var granted = (await client.Users.RoleAsync(name, cancellationToken)).Permissions;
        if (!granted.Any(each => each.Range == wanted.Range && (each.Kind == wanted.Kind || each.Kind == PermissionKind.ReadWrite)))
            beyondFolder.Check(parsed, prefix);
    }

    protected override AuthChange ChangeOf(ParseResult parsed)
    {
        var allowed = parsed.GetRequiredValue(kind) switch { "read" => PermissionKind.Read, "write" => PermissionKind.Write, _ => PermissionKind.ReadWrite };
        return new GrantPermission(parsed.GetRequiredValue(Role), new Permission(allowed, RangeOf(parsed)));
    }
}

internal sealed class RoleRevokeCommand : PermissionCommand
{
    public RoleRevokeCommand()
        : base("revoke-permission", "Revokes a permission. The keys must be the same as when it was granted")
    {
        Add(Role);
        Keys.AddTo(this);
    }

    protected override AuthChange ChangeOf(ParseResult parsed) => new RevokePermission(parsed.GetRequiredValue(Role), RangeOf(parsed));
}

internal sealed class RoleGetCommand : ClientCommand
{
    private readonly Argument<string> role = RoleCommand.RoleArgument();

    public RoleGetCommand()
        : base("get", "Shows the permissions of a role") => Add(role);

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var found = await client.Users.RoleAsync(parsed.GetRequiredValue(role), cancellationToken);
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["name"] = found.Name,
                ["permissions"] = new JsonArray([.. found.Permissions.Select(one => (JsonNode)new JsonObject { ["kind"] = NameOf(one.Kind), ["keys"] = Show(one.Range) })]),
            });
        }
        else
        {
            writer.Rows(["kind", "keys"], found.Permissions.Select(one => new[] { NameOf(one.Kind), Show(one.Range) }));
        }

        return ExitCode.Ok;
    }

    private static string NameOf(PermissionKind kind) => kind switch { PermissionKind.Read => "read", PermissionKind.Write => "write", _ => "readwrite" };

    private static string Show(KeyRange range)
    {
        if (range.End is not { } end)
            return ResultWriter.Text(range.From.Span);
        if (range.From.Span is [0] && end.IsEmpty)
            return "all keys";
        if (KeyRange.Prefix(range.From).End is { IsEmpty: false } last && last.Span.SequenceEqual(end.Span))
            return $"{ResultWriter.Text(range.From.Span)}*";
        return end.IsEmpty ? $"from {ResultWriter.Text(range.From.Span)}" : $"from {ResultWriter.Text(range.From.Span)} to {ResultWriter.Text(end.Span)}";
    }
}

internal sealed class RoleListCommand() : ClientCommand("list", "Lists all roles")
{
    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var roles = await client.Users.RolesAsync(cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. roles.Select(role => (JsonNode)role)]));
        else
            writer.Rows(["role"], roles.Select(role => new[] { ResultWriter.Text(role) }));
        return ExitCode.Ok;
    }
}
