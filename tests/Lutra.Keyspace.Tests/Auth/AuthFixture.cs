using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Auth;

/// <summary>Short helpers for users and roles on a keyspace.</summary>
internal static class AuthFixture
{
    /// <summary>bcrypt's published vector for the password "U*U".</summary>
    public const string Hash = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";

    public static Caller As(this KeyspaceFixture fixture, string user) => Caller.User(user, fixture.Store.Auth.Revision);

    public static void Change(this KeyspaceFixture fixture, params AuthCommand[] commands)
    {
        foreach (var command in commands)
            Assert.Null(fixture.DoAs(Caller.Inside, command).Refusal);
    }

    public static void AddUser(this KeyspaceFixture fixture, string name, params string[] roles)
    {
        fixture.Change(new AddUserCommand(name, Hash, false));
        foreach (var role in roles)
            fixture.Change(new GrantRoleCommand(name, role));
    }

    public static void AddRole(this KeyspaceFixture fixture, string name, params Permission[] permissions)
    {
        fixture.Change(new AddRoleCommand(name));
        foreach (var permission in permissions)
            fixture.Change(new GrantPermissionCommand(name, permission));
    }

    public static void Enable(this KeyspaceFixture fixture)
    {
        fixture.AddUser("root", "root");
        fixture.Change(new EnableAuthCommand());
    }

    public static Permission Read(string from, string? end = null) => new(PermissionKind.Read, RangeOf(from, end));

    public static Permission Write(string from, string? end = null) => new(PermissionKind.Write, RangeOf(from, end));

    public static Permission Both(string from, string? end = null) => new(PermissionKind.ReadWrite, RangeOf(from, end));

    public static KeyRange RangeOf(string from, string? end) => end is null ? Text.Key(from) : Text.Range(from, end);

    public static LutraError? ErrorOf(AppliedEntry applied) => applied.Refusal?.Error;
}
